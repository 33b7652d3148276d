import { type ConfigFinding, findingAt } from '../../findings/position.ts';
import { repositoryOf } from '../../kube/objects/image-name.ts';
import { writtenTemplate } from '../../kube/objects/manifest.ts';
import { groupOf } from '../../kube/objects/objects.ts';
import { onlyDeployments, otherWorkload } from '../../kube/objects/other-workloads.ts';
import type { ImageChange, Manifest, ManifestObject } from '../../rollout/model/spec.ts';
import { fieldsOf, isFields, listOf, textOf } from '../../util/shape.ts';
import { folderProblem } from '../hints/manifest-folder.ts';
import { type Reading, soundOf } from '../text/fields.ts';
import { isDnsSubdomain } from '../text/names.ts';
import { missingFile, pathProblem, textForPath } from '../text/path.ts';
import type { Place, Report } from '../text/tree.ts';
import { nearest, quote, unfilled } from '../text/words.ts';
import { type Found, readDocuments } from './manifest-documents.ts';
import { jsonOf, templateIssues } from './manifest-template.ts';
import { templateWarnings } from './manifest-warnings.ts';

/** Which Deployment is meant, and what is put into it. */
export interface Wanted {
  readonly deployment: string;
  /** null: not known before the cluster is. */
  readonly namespace: string | null;
  readonly images: readonly ImageChange[];
  /** Where `image` was given. */
  readonly imagePlace: Place;
  /** A Rollout with a template of its own will do too. */
  readonly follows?: boolean;
}

/** The file that `manifest` names, with the one Deployment that is meant. null: not given, or every mistake is reported. */
export const readManifest = (reading: Reading, wanted: Wanted | null): Manifest | null => {
  const file = readObjects(reading);
  if (file === null || wanted === null) return null;
  const manifest = manifestOf(
    file.path,
    file.objects,
    { ...wanted, follows: reading.follows === true },
    reading.report,
  );
  const given = wanted.images.map(({ image }) => image);
  for (const [rule, message] of manifest === null ? [] : templateWarnings(writtenTemplate(manifest), given))
    reading.warn(rule, `${quote(file.path)}: ${message}`);
  return manifest;
};

const silent = (reading: Reading): Reading => ({ ...reading, report: () => undefined, warn: () => undefined });

/** Where `deployment` is left out: the name of the only one in `manifest`. Mistakes are left to `readManifest`. */
export const onlyDeployment = (reading: Reading, images: readonly ImageChange[]): string | null => {
  if (reading.given('deployment') !== null || reading.unread('deployment')) return null;
  const objects = readObjects(silent(reading))?.objects ?? [];
  const [only, ...others] = objects.filter(({ kind }) => kind === 'Deployment');
  if (only === undefined || others.length > 0 || runsInstead(objects, images) !== null) return null;
  return isDnsSubdomain(only.name) ? only.name : null;
};

/** Beside an app that is a StatefulSet the only Deployment may be its database, which must not get the app's image. */
const runsInstead = (objects: readonly Found[], images: readonly ImageChange[]): Found | null => {
  const repositories = images.map(({ image }) => repositoryOf(image));
  const running = objects.filter(({ content }) => {
    const pod = fieldsOf(fieldsOf(fieldsOf(content['spec'])['template'])['spec']);
    return listOf(pod['containers']).some((one) =>
      repositories.includes(repositoryOf(textOf(fieldsOf(one)['image']) ?? '')),
    );
  });
  // A Job with the image is the app's migration.
  return running.some(({ kind }) => kind === 'Deployment')
    ? null
    : (running.find(({ kind }) => kind !== 'Job') ?? null);
};

/** For the message that `deployment` is missing: why `manifest` does not tell it. null: it may, once it can be read. */
export const deploymentsHint = (reading: Reading, images: readonly ImageChange[]): string | null => {
  const file = readObjects(silent(reading));
  if (file === null) return null;
  const deployments = file.objects.filter(({ kind }) => kind === 'Deployment');
  const other = deployments.length === 1 ? runsInstead(file.objects, images) : null;
  const why =
    other === null
      ? heldIn(file.objects, deployments)
      : `\`image\` is that of ${quote(other.name)}, not of its Deployment ${quote(deployments[0]?.name ?? '')}, and ${notReleased(other)}`;
  return `. ${quote(file.path)} does not tell: ${why}`;
};

const heldIn = (objects: readonly Found[], deployments: readonly Found[]): string => {
  const some = (names: readonly string[]): string =>
    `${names.slice(0, MOST_NAMES).map(quote).join(', ')}${names.length > MOST_NAMES ? ', …' : ''}`;
  if (deployments.length > 0) return `its Deployments: ${some(deployments.map(({ name }) => name))}`;
  const kinds = [...new Set(objects.map(({ kind }) => kind))];
  const others = kinds.length === 0 ? '' : `, only ${some(kinds)}; apply other kinds with \`kubectl apply\``;
  return `it has no Deployment at all${others}`;
};

const readObjects = (reading: Reading): { readonly path: string; readonly objects: readonly Found[] } | null => {
  const tree = soundOf(reading, 'manifest');
  if (tree?.kind !== 'scalar') return null;
  const path = tree.text.trim();
  const wrong = path.includes('\n')
    ? (textForPath(path, 'the manifest') ??
      'several paths are given, and `manifest` is one file; put them together first, as `kustomize build` does, or `cat` where each begins with `---`')
    : /[*?]/.test(path)
      ? `${quote(path)} is a pattern, and \`manifest\` is one file; put them together first, as \`kustomize build\` does, or \`cat\` where each begins with \`---\``
      : // Whoever changes the config file in a pull request must not have it read what other steps have left.
        reading.given('manifest')?.source === 'input' && reading.isOfJob(path)
        ? null
        : pathProblem(path, 'the manifest');
  if (wrong !== null) reading.report(tree.place, wrong);
  if (wrong !== null) return null;
  const read = reading.workspaceFile(path);
  if (read.kind !== 'read') {
    const missing = missingFile(
      path,
      'is there a checkout step, or the step that writes it, before this one?',
      reading.workspaceFile,
    );
    reading.report(
      tree.place,
      read.kind === 'missing' ? missing : folderProblem(path, read.inside ?? [], read.why, reading),
    );
    return null;
  }
  const { objects, issues } = readDocuments(path, read.text, reading.warn);
  for (const { at, message, rule } of issues) reading.report(at, message, rule);
  return objects === null || issues.length > 0 ? null : { path, objects };
};

const manifestOf = (file: string, objects: readonly Found[], wanted: Wanted, report: Report): Manifest | null => {
  const start: Place = { file, line: 1, column: 1, path: '' };
  const picked = pick(objects, wanted, start);
  if (!('content' in picked)) {
    report(picked.at, picked.message, picked.rule);
    return null;
  }
  const { deployment, issues } = templateIssues(picked, wanted);
  for (const { at, message, rule } of issues) report(at, message, rule);
  const placeOf = (...path: readonly string[]) => {
    const { line, column } = picked.at(path);
    return { line: line ?? 1, column: column ?? 1 };
  };
  return {
    file,
    deployment,
    namespace: picked.namespace,
    places: {
      deployment: placeOf(),
      namespace: placeOf('metadata', 'namespace'),
      selector: placeOf('spec', 'selector'),
      template: placeOf('spec', 'template'),
    },
    others: objects.filter((object) => object !== picked && !isTestOfHelm(object)).map(otherOf),
  };
};

/** `helm template` prints them, and only `helm test` makes them: https://helm.sh/docs/topics/chart_tests/ */
const isTestOfHelm = ({ content }: Found): boolean =>
  /^test(?:-success|-failure)?$/.test(
    textOf(fieldsOf(fieldsOf(content['metadata'])['annotations'])['helm.sh/hook']) ?? '',
  );

const isRollout = ({ kind, content }: Found): boolean =>
  kind === 'Rollout' && fieldsOf(content['spec'])['workloadRef'] == null;

const noDeployment = (at: Place, message: string): ConfigFinding =>
  findingAt('manifest-deployment-not-found', at, message);

/** The Deployment that is meant, or why there is none. */
const pick = (
  objects: readonly Found[],
  { deployment, namespace, follows }: Wanted,
  start: Place,
): Found | ConfigFinding => {
  const deployments = objects.filter((one) => one.kind === 'Deployment' || (follows === true && isRollout(one)));
  const named = deployments.filter(({ name }) => name === deployment);
  const here = named.filter((one) => namespace === null || one.namespace === null || one.namespace === namespace);
  const [first, second] = here;
  if (first !== undefined && second !== undefined) return noDeployment(second.at([]), twice(first, second));
  if (first !== undefined) return first;
  const [elsewhere] = named;
  if (elsewhere !== undefined)
    return noDeployment(
      elsewhere.at(['metadata', 'namespace']),
      `the Deployment ${quote(deployment)} is for the namespace ${quote(elsewhere.namespace ?? '')}, and the release is in ${quote(namespace ?? '')}; change one of them`,
    );
  return missing(objects, deployments, deployment, start);
};

const twice = (first: Found, second: Found): string => {
  const { line } = first.at([]);
  const why =
    first.namespace === second.namespace
      ? 'leave one of them'
      : 'give `namespace`, which says which of them is released';
  return `a second Deployment ${quote(second.name)}, after the one on line ${line}; ${why}`;
};

const missing = (
  objects: readonly Found[],
  deployments: readonly Found[],
  deployment: string,
  start: Place,
): ConfigFinding => {
  const sameName = objects.find(
    ({ kind, name, content }) =>
      name === deployment && isFields(fieldsOf(content['spec'])['template']) && kind !== 'Deployment',
  );
  if (sameName !== undefined) return noDeployment(sameName.at(['kind']), notReleased(sameName));
  const names = deployments.map(({ name }) => name);
  const near = nearest(deployment, names);
  const other = deployments.find(({ name }) => name === near);
  if (other !== undefined)
    return noDeployment(
      other.at(['metadata', 'name']),
      `no Deployment ${quote(deployment)}; did you mean this one, ${quote(other.name)}?`,
    );
  const known = heldIn(objects, deployments);
  const isTemplate = names.some((name) => unfilled(name) !== null);
  const unreplaced = isTemplate ? ': a placeholder that nothing has replaced; run `envsubst` on the file first' : '';
  return noDeployment(start, `no Deployment ${quote(deployment)} in it; ${known}${unreplaced}`);
};

const notReleased = ({ name, kind, content }: Found): string => {
  const group = groupOf({ apiVersion: textOf(content['apiVersion']) ?? '' });
  const other = otherWorkload(`${kind}.${group}`);
  return other === null
    ? `${quote(name)} is a ${kind} here; only a Deployment can be released step by step`
    : `${onlyDeployments(quote(name), other)}. ${other.advice}`;
};

const MOST_NAMES = 10;

/** Nothing is kept of a Secret, or of what nobody compares. */
const COMPARED: Readonly<Record<string, readonly string[]>> = {
  'v1 ConfigMap': ['data', 'binaryData'],
  'v1 Service': ['spec'],
};

const otherOf = ({ content, kind, name, namespace, at }: Found): ManifestObject => {
  const apiVersion = textOf(content['apiVersion']) ?? '';
  const members = COMPARED[`${apiVersion} ${kind}`];
  const kept = members?.filter((member) => content[member] != null);
  return {
    apiVersion,
    kind,
    namespace,
    name,
    line: at([]).line ?? 1,
    content: kept === undefined ? null : Object.fromEntries(kept.map((member) => [member, jsonOf(content[member])])),
  };
};
