import { type ConfigFinding, findingAt } from '../../findings/position.ts';
import { repositoryOf } from '../../kube/objects/image-name.ts';
import { HOMES, OF_CONTAINER, OF_METADATA, OF_POD } from '../../kube/objects/pod-fields.ts';
import type { ImageChange } from '../../rollout/model/spec.ts';
import { type Fields, fieldsOf, isFields, listOf, textOf } from '../../util/shape.ts';
import type { Json } from '../../util/units.ts';
import { imageProblem } from '../hints/image.ts';
import type { Place } from '../text/tree.ts';
import { quote, suggestion } from '../text/words.ts';
import type { Found } from './manifest-documents.ts';

/** Copies a value as JSON. An absent value becomes null. */
export const jsonOf = (value: unknown): Json => {
  if (value === null || value === undefined) return null;
  if (typeof value === 'string' || typeof value === 'boolean') return value;
  if (typeof value === 'number') return Number.isFinite(value) ? value : String(value);
  if (Array.isArray(value)) return value.map(jsonOf);
  if (!isFields(value) || Object.getPrototypeOf(value) !== Object.prototype) return String(value);
  return Object.fromEntries(Object.entries(value).map(([key, member]) => [key, jsonOf(member)]));
};

const LISTS = ['containers', 'initContainers'] as const;

type Report = (path: readonly (string | number)[], message: string) => void;

interface Given {
  readonly images: readonly ImageChange[];
  readonly imagePlace: Place;
}

/**
 * Sets `image` in the Deployment's containers, like `kustomize edit set image`, and reports the errors that can be
 * found without a cluster.
 */
export const templateIssues = (
  { content, at }: Found,
  { images, imagePlace }: Given,
): { readonly deployment: { readonly [member: string]: Json }; readonly issues: readonly ConfigFinding[] } => {
  const issues: ConfigFinding[] = [];
  const report: Report = (path, message) => void issues.push(findingAt('invalid-manifest', at(path), message));
  if (content['kind'] === 'Deployment' && content['apiVersion'] !== 'apps/v1')
    report(['apiVersion'], `Kubernetes no longer serves ${quote(String(content['apiVersion']))}. Use \`apps/v1\``);
  const spec = fieldsOf(content['spec']);
  const template = fieldsOf(spec['template']);
  const podSpec = fieldsOf(template['spec']);
  checkSelector(spec, template, report);
  checkTexts(template, report);
  checkFields(template, report);
  const names = containerNames(podSpec);
  if (names.main.length === 0 && Object.keys(fieldsOf(podSpec['containers'])).length === 0)
    report(['spec', 'template', 'spec', 'containers'], 'The pod template has no containers');
  const chosen = chooseImages(
    placed(images, podSpec),
    names,
    (message) => void issues.push(findingAt('invalid-image', imagePlace, message)),
  );
  const lists = LISTS.filter((list) => podSpec[list] != null).map((list) => [
    list,
    listOf(podSpec[list]).map((container, index) =>
      readContainer(fieldsOf(container), ['spec', 'template', 'spec', list, index], chosen, report),
    ),
  ]);
  const deployment = {
    ...content,
    spec: { ...spec, template: { ...template, spec: { ...podSpec, ...Object.fromEntries(lists) } } },
  };
  return { deployment: fieldsOf(jsonOf(deployment)) as { readonly [member: string]: Json }, issues };
};

interface Names {
  readonly main: readonly string[];
  readonly all: readonly string[];
}

const containerNames = (podSpec: Fields): Names => {
  const namesIn = (list: string): readonly string[] =>
    listOf(podSpec[list]).flatMap((container) => textOf(fieldsOf(container)['name']) ?? []);
  const main = namesIn('containers');
  return { main, all: [...main, ...namesIn('initContainers')] };
};

/** As without a manifest: an image is for the only container of its repository, and the same build in another registry for none. */
const placed = (images: readonly ImageChange[], podSpec: Fields): readonly ImageChange[] => {
  const containers = listOf(podSpec['containers']).map(fieldsOf);
  const all = images.map(({ container, image }) => {
    const [only, ...others] = containers.filter(
      (one) => repositoryOf(textOf(one['image']) ?? '') === repositoryOf(image),
    );
    return { container: container ?? (others.length === 0 ? textOf(only?.['name']) : null), image };
  });
  const nameOf = ({ image }: ImageChange): string => repositoryOf(image).split('/').at(-1) ?? '';
  const known = all.filter(({ container }) => container !== null).map(nameOf);
  return all.filter((one) => one.container !== null || !known.includes(nameOf(one)));
};

const chooseImages = (
  images: readonly ImageChange[],
  { main, all }: Names,
  report: (message: string) => void,
): ReadonlyMap<string, string> => {
  const chosen = new Map<string, string>();
  if (images.length > 1 && images.some(({ container }) => container === null)) {
    report('With `manifest`, multiple images each need a container name. Use `container=image`');
    return chosen;
  }
  for (const { container, image } of images) {
    const name = container ?? (main.length === 1 ? (main[0] ?? null) : null);
    if (name === null && main.length > 0)
      report(
        `The manifest has ${main.length} containers, so the image needs a container name, such as \`${main[0]}=${image}\``,
      );
    else if (name !== null && !all.includes(name))
      report(`The manifest has no container ${quote(name)}${suggestion(name, all)}`);
    else if (name !== null) chosen.set(name, image);
  }
  return chosen;
};

/** None of these is a valid image. */
const PLACEHOLDER = /\$[{(]|\{\{|[<>%]|^[A-Z_]+$/;

const readContainer = (
  container: Fields,
  path: readonly (string | number)[],
  chosen: ReadonlyMap<string, string>,
  report: Report,
): Fields => {
  const name = textOf(container['name']) ?? '';
  checkEnv(container['env'], [...path, 'env'], report);
  const given = chosen.get(name);
  if (given !== undefined) return { ...container, image: given };
  const { image } = container;
  const where = [...path, 'image'];
  const [other] = chosen.keys();
  const advice =
    other === undefined
      ? 'Set `image`, or substitute it in an earlier step'
      : `\`image\` only covers ${quote(other)}. Add the line ${quote(`${name}=IMAGE`)}`;
  // Containers are merged by their names: https://github.com/kubernetes-sigs/kustomize/issues/5118
  const patched =
    other === undefined
      ? ''
      : `. If a patch added this container by mistake, rename it to ${quote(other)} in the patch`;
  if (image === undefined || image === null)
    report(where, `Container ${quote(name)} has no image. ${advice}${patched}`);
  else if (typeof image !== 'string')
    report(
      where,
      `The image of container ${quote(name)} is not a string. Render the template first, or put the value in quotes`,
    );
  else if (PLACEHOLDER.test(image))
    report(where, `The image ${quote(image)} of container ${quote(name)} is an unsubstituted placeholder. ${advice}`);
  else {
    const wrong = imageProblem(image);
    if (wrong !== null) report(where, `Container ${quote(name)}: ${wrong}`);
  }
  return container;
};

/** The API server takes texts only, and says it without a line. The value is not shown: it may be a secret. */
const checkEnv = (env: unknown, path: readonly (string | number)[], report: Report): void => {
  listOf(env).forEach((entry, index) => {
    const { name, value } = fieldsOf(entry);
    if (value != null && typeof value !== 'string')
      report([...path, index, 'value'], `The value of ${quote(String(name))} must be a string. Put it in quotes`);
  });
};

/** A key without a value, as charts render an empty one, is accepted by the API server. */
const checkTexts = (template: Fields, report: Report): void => {
  const metadata = fieldsOf(template['metadata']);
  for (const member of ['labels', 'annotations'])
    for (const [key, value] of Object.entries(fieldsOf(metadata[member])))
      if (value !== null && typeof value !== 'string')
        report(['spec', 'template', 'metadata', member, key], `${quote(key)} must be a string. Put it in quotes`);
};

/** The API server would reject this too, but only after all other checks. `matchExpressions` are left to it. */
const checkSelector = (spec: Fields, template: Fields, report: Report): void => {
  const wanted = fieldsOf(fieldsOf(spec['selector'])['matchLabels']);
  const labels = fieldsOf(fieldsOf(template['metadata'])['labels']);
  if (!isFields(spec['selector'])) report(['spec', 'selector'], 'The Deployment has no `spec.selector`');
  for (const [key, value] of Object.entries(wanted)) {
    if (labels[key] === value) continue;
    const has = labels[key] === undefined ? 'does not have that label' : `has ${quote(String(labels[key]))}`;
    report(
      ['spec', 'selector', 'matchLabels', key],
      `The selector requires ${quote(`${key}: ${String(value)}`)}, but the pod template ${has}. Make them match`,
    );
  }
};

type Path = readonly (string | number)[];

/** Maps and lists, which the values of charts often hold as texts. */
const STRUCTURED = [
  ...[...OF_METADATA, ...OF_POD, ...OF_CONTAINER].filter(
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

const checkLevel = (fields: Fields, path: Path, own: readonly string[], report: Report): void => {
  for (const [home, keys] of HOMES)
    for (const key of keys === own ? [] : keys.filter((one) => fields[one] != null))
      report([...path, key], `${quote(key)} is not a valid field here. Indent it under \`${home}\``);
  // An empty one is what the values of charts have for none, and is left to the API server.
  for (const key of LIST_FIELDS.filter((one) => isFields(fields[one]) && Object.keys(fields[one]).length > 0))
    report([...path, key], `${quote(key)} must be a list, but is a map. Start each entry with \`- \``);
  for (const key of STRUCTURED.filter((one) => typeof fields[one] === 'string'))
    report(
      [...path, key],
      `${quote(key)} must be a map or list, but is a string. Remove the \`|\` or quotes, or use \`toYaml\` in a Helm chart`,
    );
};

/**
 * Reports misindented or stringified pod template fields, and ports without a number. The API server rejects them
 * without naming the line or the fix.
 */
const checkFields = (template: Fields, report: Report): void => {
  const path = ['spec', 'template'];
  const podSpec = fieldsOf(template['spec']);
  checkLevel(template, path, [], report);
  checkLevel(fieldsOf(template['metadata']), [...path, 'metadata'], OF_METADATA, report);
  checkLevel(podSpec, [...path, 'spec'], OF_POD, report);
  for (const list of ['containers', 'initContainers'])
    for (const [index, container] of listOf(podSpec[list]).map(fieldsOf).entries()) {
      const at = [...path, 'spec', list, index];
      checkLevel(container, at, OF_CONTAINER, report);
      for (const [place, { containerPort }] of listOf(container['ports']).map(fieldsOf).entries()) {
        const text = typeof containerPort === 'string' ? ` (got the string ${quote(containerPort)})` : '';
        if (containerPort == null || text !== '')
          report(
            [...at, 'ports', place],
            `The port needs a numeric \`containerPort\`${text}. Use the form \`containerPort: 8080\``,
          );
      }
    }
};
