import { type Finding, finding } from '../../../findings/finding.ts';
import { asKind } from '../../../kube/objects/built-in.ts';
import { changedPaths } from '../../../kube/objects/changed-paths.ts';
import { lastReleaseOf } from '../../../kube/objects/last-release.ts';
import { manifestHash } from '../../../kube/objects/manifest.ts';
import type { KubeObject } from '../../../kube/objects/objects.ts';
import { withoutRestartMarkers } from '../../../kube/objects/restarts.ts';
import type { ContainerImage } from '../../../rollout/model/plan.ts';
import type { Json } from '../../../util/units.ts';
import { revisionOf } from '../canary/arms.ts';
import { labelText, lacking } from '../find-service.ts';
import { type Discovery, ownedBy } from '../read/discovery.ts';
import { matches, selects } from '../read/selectors.ts';
import { type Deployment, toJson } from '../read/shape.ts';
import { isSameVersion, templateOf, withTemplate } from '../read/template.ts';
import { chooseImages, imageWarnings, leftBehind } from './images.ts';
import { type ManifestVersion, templateOfManifest } from './manifest.ts';

/** What is released: images into stable's template, or a whole template. */
export interface Version {
  /** Stable as it will be, as far as its labels and containers go. */
  readonly next: Deployment;
  readonly images: readonly ContainerImage[];
  readonly template: Json | null;
  readonly manifest?: string;
}

interface Chosen {
  /** null: there is none. */
  readonly version: Version | null;
  readonly findings: readonly Finding[];
}

const whereOf = ({ request }: Discovery): string => `Deployment ${request.namespace}/${request.deployment}`;

const nothing = (discovery: Discovery, stable: Deployment): Finding => {
  const where = whereOf(discovery);
  const keepsNone = asKind('Deployment', stable.object).spec?.revisionHistoryLimit === 0;
  const again = 'Release the previous image with `command: run`';
  const message = keepsNone
    ? `${where} has revisionHistoryLimit: 0, so there is no ReplicaSet of a previous version.`
    : `${where} has no earlier ReplicaSet with a different pod template.`;
  const advice = keepsNone ? `${again}, and set revisionHistoryLimit to 1 or more for future rollbacks.` : `${again}.`;
  return finding('rollback-no-revision', where, message, advice);
};

/** The newest ReplicaSet of stable's that is neither of its current version nor of a promotion that was undone. */
const previousOf = (discovery: Discovery, stable: Deployment): KubeObject | null => {
  const { abandoned = [] } = lastReleaseOf(stable.object);
  const [newest] = ownedBy(stable, discovery.replicaSets)
    .filter(({ metadata }) => !abandoned.includes(metadata.name))
    .filter((replicaSet) => !isSameVersion(templateOf(replicaSet), stable.template))
    .sort((one, other) => revisionOf(other) - revisionOf(one));
  return newest ?? null;
};

/** What the new template is called in messages. */
const nameOf = ({ request }: Discovery): string =>
  request.version.kind === 'manifest' ? 'the manifest' : 'the previous version';

const unsafe = (discovery: Discovery, message: string): Finding =>
  finding(
    'template-labels-changed',
    whereOf(discovery),
    message,
    discovery.request.version.kind === 'manifest'
      ? 'Keep this pod template label at its current value in the cluster.'
      : 'Release the previous image with `command: run`, which keeps the current labels.',
  );

/** If a selector changed since that revision, promoting its labels would drop the pods from the selector. */
const labelFindings = (discovery: Discovery, stable: Deployment, next: Deployment): readonly Finding[] => {
  const lost = discovery.services.filter(
    (service) => selects(service, stable.labels) && !selects(service, next.labels),
  );
  return [
    ...(matches(stable.selector, next.labels)
      ? []
      : [unsafe(discovery, `${whereOf(discovery)} does not select the pods of ${nameOf(discovery)}.`)]),
    ...lost.map((service) =>
      unsafe(
        discovery,
        `Service ${service.metadata.name} selects the current pods, but not those of ${nameOf(discovery)}, which lack ${labelText(lacking(service, next))}.`,
      ),
    ),
  ];
};

const LISTED = 10;

/** A rollback restores configuration along with the image, which the user may not expect. */
const moreThanImages = (
  discovery: Discovery,
  stable: Deployment,
  next: Deployment,
  revision: number,
): readonly Finding[] => {
  const [now, before] = [withoutRestartMarkers(stable.template), withoutRestartMarkers(next.template)];
  const paths = changedPaths(now, before, 'template').filter((path) => !path.endsWith('.image'));
  if (paths.length === 0) return [];
  const more = paths.length > LISTED ? `, and ${paths.length - LISTED} more` : '';
  const message = `Revision ${revision} of ${whereOf(discovery)} differs from the current version in more than images: ${paths.slice(0, LISTED).join(', ')}${more}.`;
  return [finding('rollback-changes-config', whereOf(discovery), message)];
};

const named = (containers: Deployment['containers']): readonly ContainerImage[] =>
  containers.map(({ name, image }) => ({ container: name, image }));

const newImages = (stable: Deployment, next: Deployment): readonly ContainerImage[] =>
  named(
    next.containers.filter(
      ({ name, image }) => !stable.containers.some((one) => one.name === name && one.image === image),
    ),
  );

const imagesOf = (stable: Deployment, next: Deployment): readonly ContainerImage[] => {
  const changed = newImages(stable, next);
  // If only the configuration differs, the unchanged images still identify the release.
  return changed.length > 0 ? changed : named(next.containers.filter(({ list }) => list === 'containers'));
};

const previousVersion = (discovery: Discovery, stable: Deployment): Chosen => {
  const replicaSet = previousOf(discovery, stable);
  if (replicaSet === null) return { version: null, findings: [nothing(discovery, stable)] };
  const template = templateOf(replicaSet);
  const next = withTemplate(stable, template);
  return {
    version: { next, images: imagesOf(stable, next), template: toJson(template) },
    findings: [
      ...labelFindings(discovery, stable, next),
      ...moreThanImages(discovery, stable, next, revisionOf(replicaSet)),
    ],
  };
};

const manifestVersion = (discovery: Discovery, stable: Deployment, requested: ManifestVersion): Chosen => {
  const template = templateOfManifest(requested);
  const next = withTemplate(stable, template);
  return {
    version: {
      next,
      images: imagesOf(stable, next),
      template: toJson(template),
      manifest: manifestHash(requested.manifest),
    },
    findings: [...labelFindings(discovery, stable, next), ...leftBehind(stable, next.containers)],
  };
};

/** What the request wants to release, from what the namespace holds. */
export const chooseVersion = (discovery: Discovery, stable: Deployment): Chosen => {
  const { version } = discovery.request;
  if (version.kind === 'previous') return previousVersion(discovery, stable);
  if (version.kind === 'manifest') return manifestVersion(discovery, stable, version);
  const { images, findings } = chooseImages(stable, version.images);
  const chosen = { next: stable, images, template: null };
  return { version: chosen, findings: [...findings, ...imageWarnings(discovery, stable, images)] };
};

/**
 * Labels that tell the arms apart must have one value in stable's old and new template: pods of both versions are looked
 * for by it while stable is updated.
 */
export const movingLabels = (
  discovery: Discovery,
  stable: Deployment,
  next: Deployment,
  relabel: Readonly<Record<string, string>>,
): readonly Finding[] =>
  Object.keys(relabel)
    .filter((key) => stable.labels[key] !== next.labels[key])
    .map((key) => unsafe(discovery, `Label ${key} has a different value in ${nameOf(discovery)}.`));
