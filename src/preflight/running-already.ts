import { type Finding, finding } from '../findings/finding.ts';
import { asKind, type PodTemplate } from '../kube/objects/built-in.ts';
import { repositoryOf } from '../kube/objects/image-name.ts';
import { DEPLOYMENT, listRef } from '../kube/objects/objects.ts';
import type { TemplateInput } from './validate-template.ts';

/** What `helm template` calls a release that was given no name: helm/helm, pkg/cmd/template.go, `client.ReleaseName`. */
const UNNAMED = /^release-name(?:-|$)/;
const MOST_NAMED = 3;

/** The first container is the app; sidecars are the same for many. */
const appOf = (template: PodTemplate | undefined): string => repositoryOf(template?.spec?.containers[0]?.image ?? '');

/**
 * A first release of what runs under another name: a worker beside its web app, or a manifest that was rendered with other
 * values. The latter would end green while users keep the old version, so it needs an `allow`.
 */
export const runningAlready = async (
  { cluster, namespace, signal }: TemplateInput,
  deployment: string,
  template: unknown,
): Promise<readonly Finding[]> => {
  // The dry run has validated it.
  const app = appOf(template as PodTemplate);
  const listed = await cluster.list(listRef(DEPLOYMENT, namespace), signal);
  const names = (listed.kind === 'ok' ? listed.value : [])
    .filter((one) => appOf(asKind('Deployment', one).spec?.template) === app)
    .map(({ metadata }) => metadata.name);
  if (names.length === 0) return [];
  const isUnnamed = UNNAMED.test(deployment) && !names.some((name) => UNNAMED.test(name));
  const message = `the Deployment ${deployment} is new, and the same app runs as ${names.slice(0, MOST_NAMED).join(', ')}, which this release does not update`;
  return [
    isUnnamed
      ? finding(
          'helm-release-name',
          'manifest',
          message,
          '`release-name` is what Helm writes where it is given none: render with `helm template RELEASE CHART`',
          { allow: 'release-name' },
        )
      : finding(
          'app-already-running',
          'manifest',
          message,
          'if that one is meant, give the Deployment of the manifest its name',
        ),
  ];
};
