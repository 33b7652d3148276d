import { getImageRepository } from '../../base/kube/image-name.ts';
import {
  CONTAINER_FIELDS,
  POD_FIELDS_BY_PARENT,
  POD_METADATA_FIELDS,
  POD_SPEC_FIELDS,
} from '../../base/kube/pod-fields.ts';
import type { ImageChange } from '../../base/model/spec.ts';
import { asArray, asRecord, asString, isRecord, type UnknownRecord } from '../../base/util/shape.ts';
import type { Json } from '../../base/util/units.ts';
import { findImageProblem } from '../hints/image.ts';
import type { ReportError } from '../text/reporter.ts';
import type { SourcePosition } from '../text/tree.ts';
import { quoteUserValue, suggestClosestName } from '../text/words.ts';
import type { LocatedManifestObject } from './manifest-documents.ts';

/** Copies a value as plain JSON data. `undefined` becomes null. */
export const copyAsJson = (value: unknown): Json => {
  if (value === null || value === undefined) return null;
  if (typeof value === 'string' || typeof value === 'boolean') return value;
  if (typeof value === 'number') return Number.isFinite(value) ? value : String(value);
  if (Array.isArray(value)) return value.map(copyAsJson);
  if (!isRecord(value) || Object.getPrototypeOf(value) !== Object.prototype) return String(value);
  return Object.fromEntries(Object.entries(value).map(([key, member]) => [key, copyAsJson(member)]));
};

const CONTAINER_LIST_KEYS = ['containers', 'initContainers'] as const;

type ReportAtPath = (path: readonly (string | number)[], message: string) => void;

interface ImageOverrides {
  readonly images: readonly ImageChange[];
  readonly imagePosition: SourcePosition;
}

/**
 * Applies the `image` input to the containers of a manifest's Deployment, like `kustomize edit set image`. Also reports
 * the errors that can be found without a cluster.
 */
export const applyImagesAndCheckTemplate = (
  { content, locate }: LocatedManifestObject,
  { images, imagePosition }: ImageOverrides,
  reportError: ReportError,
): { readonly [member: string]: Json } => {
  const report: ReportAtPath = (path, message) => reportError(locate(path), message, 'invalid-manifest');
  if (content['kind'] === 'Deployment' && content['apiVersion'] !== 'apps/v1')
    report(
      ['apiVersion'],
      `Kubernetes no longer serves ${quoteUserValue(String(content['apiVersion']))}. Use \`apps/v1\``,
    );
  const spec = asRecord(content['spec']);
  const template = asRecord(spec['template']);
  const podSpec = asRecord(template['spec']);
  reportSelectorMismatch(spec, template, report);
  reportNonStringLabelsAndAnnotations(template, report);
  reportPodTemplateFieldErrors(template, report);
  const names = listContainerNames(podSpec);
  if (names.main.length === 0 && Object.keys(asRecord(podSpec['containers'])).length === 0)
    report(['spec', 'template', 'spec', 'containers'], 'The pod template has no containers');
  const imageByContainer = mapContainersToImages(assignImagesByRepository(images, podSpec), names, (message) =>
    reportError(imagePosition, message, 'invalid-image'),
  );
  const lists = CONTAINER_LIST_KEYS.filter((list) => podSpec[list] != null).map((list) => [
    list,
    asArray(podSpec[list]).map((container, index) =>
      applyImageToContainer(asRecord(container), ['spec', 'template', 'spec', list, index], imageByContainer, report),
    ),
  ]);
  const deployment = {
    ...content,
    spec: { ...spec, template: { ...template, spec: { ...podSpec, ...Object.fromEntries(lists) } } },
  };
  return asRecord(copyAsJson(deployment)) as { readonly [member: string]: Json };
};

interface ContainerNames {
  readonly main: readonly string[];
  readonly all: readonly string[];
}

const listContainerNames = (podSpec: UnknownRecord): ContainerNames => {
  const listNames = (list: string): readonly string[] =>
    asArray(podSpec[list]).flatMap((container) => asString(asRecord(container)['name']) ?? []);
  const main = listNames('containers');
  return { main, all: [...main, ...listNames('initContainers')] };
};

/**
 * Assigns each image without a container name to the only container that uses the same repository. An unassigned image
 * is dropped if its last path segment equals an assigned image's, because it is probably a copy in another registry.
 */
const assignImagesByRepository = (images: readonly ImageChange[], podSpec: UnknownRecord): readonly ImageChange[] => {
  const containers = asArray(podSpec['containers']).map(asRecord);
  const assignedImages = images.map(({ container, image }) => {
    const [firstMatch, ...otherMatches] = containers.filter(
      (candidate) => getImageRepository(asString(candidate['image']) ?? '') === getImageRepository(image),
    );
    return { container: container ?? (otherMatches.length === 0 ? asString(firstMatch?.['name']) : null), image };
  });
  const getLastPathSegment = ({ image }: ImageChange): string => getImageRepository(image).split('/').at(-1) ?? '';
  const assignedNames = assignedImages.filter(({ container }) => container !== null).map(getLastPathSegment);
  return assignedImages.filter(
    (change) => change.container !== null || !assignedNames.includes(getLastPathSegment(change)),
  );
};

const mapContainersToImages = (
  images: readonly ImageChange[],
  { main, all }: ContainerNames,
  report: (message: string) => void,
): ReadonlyMap<string, string> => {
  const imageByContainer = new Map<string, string>();
  if (images.length > 1 && images.some(({ container }) => container === null)) {
    report('With `manifest`, multiple images each need a container name. Use `container=image`');
    return imageByContainer;
  }
  for (const { container, image } of images) {
    const name = container ?? (main.length === 1 ? (main[0] ?? null) : null);
    if (name === null && main.length > 0)
      report(
        `The manifest has ${main.length} containers, so the image needs a container name, such as \`${main[0]}=${image}\``,
      );
    else if (name !== null && !all.includes(name))
      report(`The manifest has no container ${quoteUserValue(name)}${suggestClosestName(name, all)}`);
    else if (name !== null) imageByContainer.set(name, image);
  }
  return imageByContainer;
};

/** Matches an unsubstituted placeholder in a container's image. No valid image reference matches. */
const IMAGE_PLACEHOLDER = /\$[{(]|\{\{|[<>%]|^[A-Z_]+$/;

const applyImageToContainer = (
  container: UnknownRecord,
  path: readonly (string | number)[],
  imageByContainer: ReadonlyMap<string, string>,
  report: ReportAtPath,
): UnknownRecord => {
  const name = asString(container['name']) ?? '';
  reportNonStringEnvValues(container['env'], [...path, 'env'], report);
  const imageOverride = imageByContainer.get(name);
  if (imageOverride !== undefined) return { ...container, image: imageOverride };
  const { image } = container;
  const imagePath = [...path, 'image'];
  const [overriddenContainer] = imageByContainer.keys();
  const advice =
    overriddenContainer === undefined
      ? 'Set `image`, or substitute it beforehand'
      : `\`image\` only covers ${quoteUserValue(overriddenContainer)}. Add the line ${quoteUserValue(`${name}=IMAGE`)}`;
  if (image === undefined || image === null)
    report(imagePath, `Container ${quoteUserValue(name)} has no image. ${advice}`);
  else if (typeof image !== 'string')
    report(
      imagePath,
      `The image of container ${quoteUserValue(name)} is not a string. Render the template first, or put the value in quotes`,
    );
  else if (IMAGE_PLACEHOLDER.test(image))
    report(
      imagePath,
      `The image ${quoteUserValue(image)} of container ${quoteUserValue(name)} is an unsubstituted placeholder. ${advice}`,
    );
  else {
    const imageError = findImageProblem(image);
    if (imageError !== null) report(imagePath, `Container ${quoteUserValue(name)}: ${imageError}`);
  }
  return container;
};

/**
 * Reports `env` values that are not strings, which the API server would reject without a line number. The message omits
 * the value, which may be a secret.
 */
const reportNonStringEnvValues = (env: unknown, path: readonly (string | number)[], report: ReportAtPath): void => {
  asArray(env).forEach((entry, index) => {
    const { name, value } = asRecord(entry);
    if (value != null && typeof value !== 'string')
      report(
        [...path, index, 'value'],
        `The value of ${quoteUserValue(String(name))} must be a string. Put it in quotes`,
      );
  });
};

/**
 * Reports label and annotation values that are not strings. Null is allowed, because charts render empty values that
 * way and the API server accepts them.
 */
const reportNonStringLabelsAndAnnotations = (template: UnknownRecord, report: ReportAtPath): void => {
  const metadata = asRecord(template['metadata']);
  for (const member of ['labels', 'annotations'])
    for (const [key, value] of Object.entries(asRecord(metadata[member])))
      if (value !== null && typeof value !== 'string')
        report(
          ['spec', 'template', 'metadata', member, key],
          `${quoteUserValue(key)} must be a string. Put it in quotes`,
        );
};

/**
 * Reports a Deployment whose `matchLabels` do not match its pod template's labels. The API server would reject it too,
 * but only after all other pre-flight checks. `matchExpressions` are not checked.
 */
const reportSelectorMismatch = (spec: UnknownRecord, template: UnknownRecord, report: ReportAtPath): void => {
  const matchLabels = asRecord(asRecord(spec['selector'])['matchLabels']);
  const labels = asRecord(asRecord(template['metadata'])['labels']);
  if (!isRecord(spec['selector'])) report(['spec', 'selector'], 'The Deployment has no `spec.selector`');
  for (const [key, value] of Object.entries(matchLabels)) {
    if (labels[key] === value) continue;
    const actualLabelText =
      labels[key] === undefined ? 'does not have that label' : `has ${quoteUserValue(String(labels[key]))}`;
    report(
      ['spec', 'selector', 'matchLabels', key],
      `The selector requires ${quoteUserValue(`${key}: ${String(value)}`)}, but the pod template ${actualLabelText}. Make them match`,
    );
  }
};

type FieldPath = readonly (string | number)[];

/** Pod template fields that must be maps or lists, but that Helm chart values often hold as strings. */
const MAP_OR_LIST_FIELDS = [
  ...[...POD_METADATA_FIELDS, ...POD_SPEC_FIELDS, ...CONTAINER_FIELDS].filter(
    (key) => !['serviceAccountName', 'terminationGracePeriodSeconds', 'image'].includes(key),
  ),
  'resources',
  'securityContext',
  'topologySpreadConstraints',
];

const LIST_FIELDS = [
  'containers',
  'initContainers',
  'volumes',
  'imagePullSecrets',
  'tolerations',
  'env',
  'envFrom',
  'ports',
  'volumeMounts',
];

const reportMisplacedOrMistypedFields = (
  fields: UnknownRecord,
  path: FieldPath,
  validKeys: readonly string[],
  report: ReportAtPath,
): void => {
  for (const [parentPath, keys] of POD_FIELDS_BY_PARENT) {
    if (keys === validKeys) continue;
    for (const key of keys.filter((field) => fields[field] != null))
      report([...path, key], `${quoteUserValue(key)} is not a valid field here. Indent it under \`${parentPath}\``);
  }
  // An empty map (`{}`) where the pod template needs a list is not reported here, because Helm chart values often use
  // `{}` to mean none. The API server decides whether to accept it.
  for (const key of LIST_FIELDS.filter((field) => isRecord(fields[field]) && Object.keys(fields[field]).length > 0))
    report([...path, key], `${quoteUserValue(key)} must be a list, but is a map. Start each entry with \`- \``);
  for (const key of MAP_OR_LIST_FIELDS.filter((field) => typeof fields[field] === 'string'))
    report(
      [...path, key],
      `${quoteUserValue(key)} must be a map or list, but is a string. Remove the \`|\` or quotes, or use \`toYaml\` in a Helm chart`,
    );
};

/**
 * Reports misindented or stringified pod template fields, and ports without a number. The API server rejects them
 * without naming the line or the fix.
 */
const reportPodTemplateFieldErrors = (template: UnknownRecord, report: ReportAtPath): void => {
  const path = ['spec', 'template'];
  const podSpec = asRecord(template['spec']);
  reportMisplacedOrMistypedFields(template, path, [], report);
  reportMisplacedOrMistypedFields(asRecord(template['metadata']), [...path, 'metadata'], POD_METADATA_FIELDS, report);
  reportMisplacedOrMistypedFields(podSpec, [...path, 'spec'], POD_SPEC_FIELDS, report);
  for (const list of ['containers', 'initContainers'])
    for (const [index, container] of asArray(podSpec[list]).map(asRecord).entries()) {
      const containerPath = [...path, 'spec', list, index];
      reportMisplacedOrMistypedFields(container, containerPath, CONTAINER_FIELDS, report);
      for (const [portIndex, { containerPort }] of asArray(container['ports']).map(asRecord).entries()) {
        const stringHint =
          typeof containerPort === 'string' ? ` (got the string ${quoteUserValue(containerPort)})` : '';
        if (containerPort == null || stringHint !== '')
          report(
            [...containerPath, 'ports', portIndex],
            `The port needs a numeric \`containerPort\`${stringHint}. Use the form \`containerPort: 8080\``,
          );
      }
    }
};
