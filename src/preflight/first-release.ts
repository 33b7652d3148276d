import { allowing } from '../findings/allow.ts';
import { type Finding, finding, hasErrors } from '../findings/finding.ts';
import { asKind, type PodTemplate } from '../kube/objects/built-in.ts';
import { fitName } from '../kube/objects/fencing-tokens.ts';
import { repositoryOf } from '../kube/objects/image-name.ts';
import { DEPLOYMENT, listRef, objectRef, POD, refText } from '../kube/objects/objects.ts';
import { rolesYaml } from '../kube/objects/rbac.ts';
import type { FirstRelease, Subject } from '../rollout/model/outcome.ts';
import type { FirstReady } from '../rollout/reconciler/first-release.ts';
import { problemFinding } from '../rules/cluster/api-errors.ts';
import { fieldsOf } from '../util/shape.ts';
import type { Json } from '../util/units.ts';
import { checkTemplate, type TemplateInput, withPlaceInFile } from './validate-references.ts';

const POD_NAME_LIMIT = 63;

/** Checks a Deployment that does not exist yet. Routes and metrics are skipped, because there is no canary analysis. */
export const checkFirst = async (
  input: TemplateInput,
  found: Omit<FirstReady, 'kind'>,
  allow: readonly string[] = [],
): Promise<FirstReady | { readonly kind: 'rejected'; readonly findings: readonly Finding[] }> => {
  const { version } = found.request;
  const template = version.kind === 'manifest' ? version.template : null;
  if (template === null || hasErrors(found.findings)) return { kind: 'rejected', findings: found.findings };
  const findings = [
    ...found.findings,
    ...allowing(await runningAlready(input, found.request.deployment, template), allow),
    ...(await checkTemplate(input, template)),
    ...(await checkPod(input, found, template)).map((one) => withPlaceInFile(one, input.spec.manifest)),
  ];
  return hasErrors(findings) ? { kind: 'rejected', findings } : { ...found, kind: 'first', findings };
};

/** Admission refuses here what it would refuse its ReplicaSet later, without telling anybody. */
const checkPod = async (
  { cluster, namespace, signal }: TemplateInput,
  { request }: Omit<FirstReady, 'kind'>,
  template: Json,
): Promise<readonly Finding[]> => {
  const name = fitName(`${request.deployment}-sample`, POD_NAME_LIMIT);
  const { metadata, spec } = fieldsOf(template);
  const ref = objectRef(POD, namespace, name);
  const body = {
    apiVersion: POD.apiVersion,
    kind: POD.kind,
    metadata: { ...fieldsOf(metadata), name, namespace },
    spec,
  } as Json;
  const answer = await cluster.send(
    { verb: 'create', ref, contentType: 'application/json', body },
    { dryRun: true, signal },
  );
  return answer.kind === 'ok' ? [] : [problemFinding(answer, refText(ref), cluster.server)];
};

/** For `command: plan`: nothing was written. */
export const plannedFirst = (
  { creation, findings, permissions }: FirstReady,
  subject: Subject,
  rolloutId: string,
): FirstRelease => ({
  kind: 'first-release',
  status: 'planned',
  reason: {
    code: 'planned',
    text: `${refText(creation.ref)} does not exist. It would be created from the manifest without canary steps, because there is no stable version to compare with.`,
    metric: null,
  },
  subject,
  rolloutId,
  times: null,
  findings,
  role: rolesYaml(permissions, creation.ref.namespace),
});

/** What `helm template` calls a release that was given no name: helm/helm, pkg/cmd/template.go, `client.ReleaseName`. */
const UNNAMED = /^release-name(?:-|$)/;
const MOST_NAMED = 3;

/** The first container is the app; sidecars are the same for many. */
const appOf = (template: PodTemplate | undefined): string => repositoryOf(template?.spec?.containers[0]?.image ?? '');

/**
 * A first release of what runs under another name: a worker beside its web app, or a manifest that was rendered with other
 * values. The latter would end green while users keep the old version, so it needs an `allow`.
 */
const runningAlready = async (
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
  const message = `Deployment ${deployment} is new, but the same app already runs as ${names.slice(0, MOST_NAMED).join(', ')}, which this release does not update.`;
  return [
    isUnnamed
      ? finding(
          'helm-release-name',
          'manifest',
          message,
          "`release-name` is Helm's default release name. Render the chart with `helm template RELEASE CHART`.",
          { allow: 'release-name' },
        )
      : finding(
          'app-already-running',
          'manifest',
          message,
          'To update the existing Deployment, use its name in the manifest.',
        ),
  ];
};
