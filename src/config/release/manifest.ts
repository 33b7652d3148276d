// Reads `manifest`, and warns of a pod template that has placeholders or a suspect image.

import type { RuleId } from '../../findings/catalog/index.ts';
import { type ConfigFinding, findingAt } from '../../findings/position.ts';
import { repositoryOf } from '../../kube/objects/image-name.ts';
import { writtenTemplate } from '../../kube/objects/manifest.ts';
import { groupOf } from '../../kube/objects/objects.ts';
import { onlyDeployments, otherWorkload } from '../../kube/objects/other-workloads.ts';
import type { ImageChange, Manifest, ManifestObject } from '../../rollout/model/spec.ts';
import { someOf } from '../../util/nearest.ts';
import { type Fields, fieldsOf, isFields, listOf, textOf } from '../../util/shape.ts';
import { imageWarning } from '../hints/image.ts';
import { type Reading, soundOf } from '../text/fields.ts';
import { isDnsSubdomain } from '../text/names.ts';
import { missingFile, pathProblem, textForPath } from '../text/path.ts';
import type { Place, Report, Warning } from '../text/tree.ts';
import { nearest, quote, unfilled } from '../text/words.ts';
import { type Found, readDocuments } from './manifest-documents.ts';
import { jsonOf, templateIssues } from './manifest-template.ts';

const MOST_FILES = 100;

/** https://helm.sh/docs/topics/charts/#the-chart-file-structure */
const CHART = /(?:^|\/)Chart\.yaml$/;
/** What it builds may have a Deployment from elsewhere. */
const KUSTOMIZATION = /(?:^|\/)kustomization\.ya?ml$/;

/**
 * Suggests a file to users who pass a folder, as they would to `kubectl apply -f` or `helm upgrade`. `inside` lists
 * its YAML files. `usual` is the fallback message.
 */
const folderProblem = (
  path: string,
  inside: readonly string[],
  usual: string,
  { workspaceFile }: Pick<Reading, 'workspaceFile'>,
): string => {
  if (inside.some((file) => CHART.test(file)))
    return `${quote(path)} is a Helm chart. Render it in an earlier step with \`helm template\`, using the release's name and values, and pass the output file`;
  const files = inside.slice(0, MOST_FILES).map((file) => {
    const read = workspaceFile(file);
    return { file, text: read.kind === 'read' ? read.text : null };
  });
  const found = files.filter(({ text }) => /^kind: *["']?Deployment\b/m.test(text ?? ''));
  if (found.length > 0) return `${usual}. Found a Deployment in ${someOf(found.map(({ file }) => quote(file)))}`;
  const lacking = files.filter(({ file, text }) => text?.includes('Deployment') === false && !KUSTOMIZATION.test(file));
  return inside.length > 0 && lacking.length === inside.length
    ? `${quote(path)} is a folder, and none of its top-level YAML files contains a Deployment. Pass the file that does, and apply other kinds with \`kubectl apply\``
    : usual;
};

const MOST_SHOWN = 10;

/** Warnings, each with its next step. `given`: the images of the input `image`, which has its own. Values of the environment are not shown. */
const templateWarnings = (template: Fields, given: readonly string[]): readonly Warning[] => {
  const podSpec = fieldsOf(template['spec']);
  const containers = [...listOf(podSpec['containers']), ...listOf(podSpec['initContainers'])].map(fieldsOf);
  const as = (rule: RuleId, messages: readonly string[]): readonly Warning[] => messages.map((one) => [rule, one]);
  const images = containers.flatMap(({ image }) => (typeof image !== 'string' || given.includes(image) ? [] : image));
  return [
    ...as(
      'image-name-suspect',
      images.flatMap((image) => imageWarning(image) ?? []),
    ),
    ...as('manifest-env-placeholder', unfilledVariables(containers)),
    ...as('manifest-args-placeholder', containers.flatMap(unfilledArguments)),
    ...as('manifest-env-reference', containers.flatMap(openReferences)),
  ].slice(0, MOST_SHOWN);
};

/** Of GitHub, a shell, Azure Pipelines, `sed`, and a guide. `<b>` and `<root/>` are markup. */
const PLACEHOLDER =
  /\$\{\{|^(?:\$\{\w+\}|\$[A-Z_]+|#\{[\w.]+\}#|__[A-Z_]+__|<<[\w -]+>>|<(?:[A-Z_]{3,}|[A-Za-z]+(?:[-_ ][A-Za-z]+)+)>)$/;

/** Kubernetes only expands `$(NAME)`. The app may expand other forms, so they are not errors. */
const unfilledVariables = (containers: readonly Fields[]): readonly string[] => {
  const names = containers
    .flatMap((container) => listOf(container['env']).map(fieldsOf))
    .filter(({ value }) => PLACEHOLDER.test(textOf(value) ?? ''))
    .map(({ name }) => quote(String(name)));
  if (names.length === 0) return [];
  return [
    `The placeholder in ${names.slice(0, MOST_SHOWN).join(', ')} is not substituted, so the pods would get it literally. Substitute it in an earlier step, or read the value from a Secret`,
  ];
};

// https://kubernetes.io/docs/tasks/inject-data-application/define-interdependent-environment-variables/

/** A shell would fill them in, and takes its script after `-c`. */
const unfilledArguments = (container: Fields): readonly string[] => {
  const words = [...listOf(container['command']), ...listOf(container['args'])].map(String);
  const name = /\$\{([A-Z][A-Z0-9_]{0,62})\}/.exec(words.join(' '))?.[1];
  if (name === undefined || words.some((word) => /^-[a-z]*c[a-z]*$/.test(word))) return [];
  return [
    `Kubernetes does not expand ${quote(`\${${name}}`)} in the arguments of container ${quote(String(container['name']))}. Use ${quote(`$(${name})`)} for a container environment variable, or substitute it in an earlier step`,
  ];
};

/** The kubelet adds them: https://kubernetes.io/docs/concepts/services-networking/service/#environment-variables */
const OF_SERVICES = /_SERVICE_(?:HOST|PORT)|_PORT_\d+_/;

/** What `envFrom` gives is there before all of them. */
const openReferences = (container: Fields): readonly string[] => {
  const env = listOf(container['envFrom']).length > 0 ? [] : listOf(container['env']).map(fieldsOf);
  const first = new Map(env.map(({ name }, index) => [name, index] as const).toReversed());
  return env.flatMap(({ name, value }, index) => {
    const used = [...(textOf(value) ?? '').matchAll(/(?<!\$)\$\(([A-Z][A-Z0-9_]*)\)/g)].map(([, one = '']) => one);
    const open = used.find((one) => (first.get(one) ?? Number.POSITIVE_INFINITY) > index && !OF_SERVICES.test(one));
    if (open === undefined) return [];
    return first.has(open)
      ? `${quote(String(name))} refers to ${quote(open)}, which is defined later, so Kubernetes does not expand it. Define that variable first`
      : `${quote(String(name))} refers to an undefined variable, so Kubernetes does not expand its \`$(…)\`. Define the variable first, or substitute it in an earlier step`;
  });
};

/** The target Deployment, and the images to set in it. */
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

/** Reads `manifest` and selects the target Deployment. null: not set, or already reported. */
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

/** If the app is a StatefulSet, the only Deployment may be its database, which must not get the app's image. */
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

/** Explains why `deployment` cannot be inferred from `manifest`. null: the manifest could not be read. */
export const deploymentsHint = (reading: Reading, images: readonly ImageChange[]): string | null => {
  const file = readObjects(silent(reading));
  if (file === null) return null;
  const deployments = file.objects.filter(({ kind }) => kind === 'Deployment');
  const other = deployments.length === 1 ? runsInstead(file.objects, images) : null;
  const why =
    other === null
      ? heldIn(file.objects, deployments)
      : `\`image\` belongs to ${quote(other.name)}, not to the Deployment ${quote(deployments[0]?.name ?? '')}. ${notReleased(other)}`;
  return `. It cannot be inferred from ${quote(file.path)}. ${why}`;
};

const heldIn = (objects: readonly Found[], deployments: readonly Found[]): string => {
  const some = (names: readonly string[]): string =>
    `${names.slice(0, MOST_NAMES).map(quote).join(', ')}${names.length > MOST_NAMES ? ', …' : ''}`;
  if (deployments.length > 0) return `Deployments in the manifest: ${some(deployments.map(({ name }) => name))}`;
  const kinds = [...new Set(objects.map(({ kind }) => kind))];
  const others = kinds.length === 0 ? '' : `, only ${some(kinds)}. Apply other kinds with \`kubectl apply\``;
  return `It contains no Deployments${others}`;
};

const readObjects = (reading: Reading): { readonly path: string; readonly objects: readonly Found[] } | null => {
  const tree = soundOf(reading, 'manifest');
  if (tree?.kind !== 'scalar') return null;
  const path = tree.text.trim();
  const wrong = path.includes('\n')
    ? (textForPath(path, 'the manifest') ??
      '`manifest` takes one file, but several paths are listed. Combine them first with `kustomize build`, or with `cat` if each starts with `---`')
    : /[*?]/.test(path)
      ? `\`manifest\` takes one file, but ${quote(path)} is a glob. Combine the files first with \`kustomize build\`, or with \`cat\` if each starts with \`---\``
      : // Whoever changes the config file in a pull request must not have it read what other steps have left.
        reading.given('manifest')?.source === 'input' && reading.isOfJob(path)
        ? null
        : pathProblem(path, 'the manifest');
  if (wrong !== null) reading.report(tree.place, wrong);
  if (wrong !== null) return null;
  const read = reading.workspaceFile(path);
  if (read.kind !== 'read') {
    const missing = missingFile(path, 'Check that an earlier step checks out or generates it', reading.workspaceFile);
    reading.report(
      tree.place,
      read.kind === 'missing' ? missing : folderProblem(path, read.inside ?? [], read.why, reading),
    );
    return null;
  }
  const { objects, issues } = readDocuments(path, read.text, reading);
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

/** The target Deployment, or why it was not found. */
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
      `Deployment ${quote(deployment)} is in namespace ${quote(elsewhere.namespace ?? '')}, but the release targets ${quote(namespace ?? '')}. Change one of them`,
    );
  return missing(objects, deployments, deployment, start);
};

const twice = (first: Found, second: Found): string => {
  const { line } = first.at([]);
  const why = first.namespace === second.namespace ? 'Remove one of them' : 'Set `namespace` to choose between them';
  return `Deployment ${quote(second.name)} is already defined on line ${line}. ${why}`;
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
      `The manifest has no Deployment ${quote(deployment)}. Did you mean ${quote(other.name)}?`,
    );
  const known = heldIn(objects, deployments);
  const isTemplate = names.some((name) => unfilled(name) !== null);
  const unreplaced = isTemplate
    ? '. A name contains an unsubstituted placeholder. Run `envsubst` on the file first'
    : '';
  return noDeployment(start, `The manifest has no Deployment ${quote(deployment)}. ${known}${unreplaced}`);
};

const notReleased = ({ name, kind, content }: Found): string => {
  const group = groupOf({ apiVersion: textOf(content['apiVersion']) ?? '' });
  const other = otherWorkload(`${kind}.${group}`);
  return other === null
    ? `${quote(name)} is a ${kind}. Only Deployments support canary releases from a manifest`
    : `${onlyDeployments(quote(name), other)}. ${other.advice}`;
};

const MOST_NAMES = 10;

/** Secrets, and objects that are never compared, are not kept. */
const COMPARED: Readonly<Record<string, readonly string[]>> = {
  'v1 ConfigMap': ['data', 'binaryData'],
  'v1 Service': ['spec'],
  'apps/v1 Deployment': ['spec'],
  'apps/v1 StatefulSet': ['spec'],
  'apps/v1 DaemonSet': ['spec'],
  'batch/v1 CronJob': ['spec'],
  'networking.k8s.io/v1 Ingress': ['spec'],
  'gateway.networking.k8s.io/v1 HTTPRoute': ['spec'],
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
