// Reads the `manifest` input, and warns if its pod template has placeholders or a suspect image.

import { type ConfigFinding, createConfigFinding } from '../../findings/position.ts';
import { getImageRepository } from '../../kube/objects/image-name.ts';
import { getManifestPodTemplate } from '../../kube/objects/manifest.ts';
import { getApiGroup } from '../../kube/objects/objects.ts';
import { findOtherWorkloadKind, formatNotDeploymentMessage } from '../../kube/objects/other-workloads.ts';
import type { ImageChange, Manifest, ManifestObject } from '../../model/spec.ts';
import { formatNameList } from '../../util/name-suggestions.ts';
import { asArray, asRecord, asString, isRecord, type UnknownRecord } from '../../util/shape.ts';
import type { Result } from '../../util/units.ts';
import { ok, problem } from '../../util/units.ts';
import { findImageWarning } from '../hints/image.ts';
import { type ConfigReader, getValidInput } from '../text/fields.ts';
import { isDnsSubdomain } from '../text/names.ts';
import { describeMissingFile, findContentInsteadOfPathProblem, findWorkspacePathProblem } from '../text/path.ts';
import type { RuleWarning, SourcePosition } from '../text/tree.ts';
import { describeUnexpandedVariable, findClosestName, quoteUserValue } from '../text/words.ts';
import { type LocatedManifestObject, parseManifestObjects } from './manifest-documents.ts';
import { applyImagesAndCheckTemplate, copyAsJson } from './manifest-template.ts';

const MAX_FOLDER_FILES = 100;

/** A folder with a Chart.yaml is a Helm chart: https://helm.sh/docs/topics/charts/#the-chart-file-structure */
const CHART_FILE = /(?:^|\/)Chart\.yaml$/;
/**
 * A kustomization may pull in a Deployment from outside its folder, so such a folder is never reported as having none.
 */
const KUSTOMIZATION_FILE = /(?:^|\/)kustomization\.ya?ml$/;

/**
 * Builds the error for a folder passed as `manifest`, as users would pass it to `kubectl apply -f` or `helm upgrade`.
 * It suggests a file from `yamlFiles` if possible.
 */
const describeFolderAsManifest = (
  path: string,
  yamlFiles: readonly string[],
  fallbackMessage: string,
  { readWorkspaceFile }: Pick<ConfigReader, 'readWorkspaceFile'>,
): string => {
  if (yamlFiles.some((file) => CHART_FILE.test(file)))
    return `${quoteUserValue(path)} is a Helm chart. Render it in an earlier step with \`helm template\`, using the release's name and values, and pass the output file`;
  const files = yamlFiles.slice(0, MAX_FOLDER_FILES).map((file) => {
    const result = readWorkspaceFile(file);
    return { file, text: result.kind === 'read' ? result.text : null };
  });
  const deploymentFiles = files.filter(({ text }) => /^kind: *["']?Deployment\b/m.test(text ?? ''));
  if (deploymentFiles.length > 0)
    return `${fallbackMessage}. Found a Deployment in ${formatNameList(deploymentFiles.map(({ file }) => quoteUserValue(file)))}`;
  const filesWithoutDeployment = files.filter(
    ({ file, text }) => text?.includes('Deployment') === false && !KUSTOMIZATION_FILE.test(file),
  );
  return yamlFiles.length > 0 && filesWithoutDeployment.length === yamlFiles.length
    ? `${quoteUserValue(path)} is a folder, and none of its top-level YAML files contains a Deployment. Pass the file that does, and apply other kinds with \`kubectl apply\``
    : fallbackMessage;
};

const MAX_SHOWN_WARNINGS = 10;

/**
 * Lists warnings about placeholders and suspect images in a pod template. `inputImages` are skipped, because the
 * `image` input has its own warnings. Environment variable values are never shown.
 */
const listPodTemplateWarnings = (template: UnknownRecord, inputImages: readonly string[]): readonly RuleWarning[] => {
  const podSpec = asRecord(template['spec']);
  const containers = [...asArray(podSpec['containers']), ...asArray(podSpec['initContainers'])].map(asRecord);
  const warnings: RuleWarning[] = [];
  for (const { image } of containers) {
    const message = typeof image === 'string' && !inputImages.includes(image) ? findImageWarning(image) : null;
    if (message !== null) warnings.push(['image-name-suspect', message]);
  }
  for (const message of findEnvPlaceholders(containers)) warnings.push(['manifest-env-placeholder', message]);
  for (const message of containers.flatMap(findArgumentPlaceholders))
    warnings.push(['manifest-args-placeholder', message]);
  for (const message of containers.flatMap(findUnresolvedEnvReferences))
    warnings.push(['manifest-env-reference', message]);
  return warnings.slice(0, MAX_SHOWN_WARNINGS);
};

/**
 * Matches unsubstituted placeholders in the styles of GitHub Actions, shells, Azure Pipelines, `sed` scripts and
 * tutorials. Markup such as `<b>` or `<root/>` does not match.
 */
const ENV_PLACEHOLDER =
  /\$\{\{|^(?:\$\{\w+\}|\$[A-Z_]+|#\{[\w.]+\}#|__[A-Z_]+__|<<[\w -]+>>|<(?:[A-Z_]{3,}|[A-Za-z]+(?:[-_ ][A-Za-z]+)+)>)$/;

/**
 * Warns about `env` values that are placeholders, because Kubernetes only expands `$(NAME)`. They are not errors,
 * because the app may expand other forms itself.
 */
const findEnvPlaceholders = (containers: readonly UnknownRecord[]): readonly string[] => {
  const names = containers
    .flatMap((container) => asArray(container['env']).map(asRecord))
    .filter(({ value }) => ENV_PLACEHOLDER.test(asString(value) ?? ''))
    .map(({ name }) => quoteUserValue(String(name)));
  if (names.length === 0) return [];
  return [
    `The placeholder in ${names.slice(0, MAX_SHOWN_WARNINGS).join(', ')} is not substituted, so the pods would get it literally. Substitute it in an earlier step, or read the value from a Secret`,
  ];
};

// The following checks apply the Kubernetes rules for `$(NAME)` references:
// https://kubernetes.io/docs/tasks/inject-data-application/define-interdependent-environment-variables/

/**
 * Warns about `${NAME}` in a container's command or arguments, which Kubernetes does not expand. A command with `-c` is
 * skipped, because it probably runs a shell that does.
 */
const findArgumentPlaceholders = (container: UnknownRecord): readonly string[] => {
  const words = [...asArray(container['command']), ...asArray(container['args'])].map(String);
  const name = /\$\{([A-Z][A-Z0-9_]{0,62})\}/.exec(words.join(' '))?.[1];
  if (name === undefined || words.some((word) => /^-[a-z]*c[a-z]*$/.test(word))) return [];
  return [
    `Kubernetes does not expand ${quoteUserValue(`\${${name}}`)} in the arguments of container ${quoteUserValue(String(container['name']))}. Use ${quoteUserValue(`$(${name})`)} for a container environment variable, or substitute it in an earlier step`,
  ];
};

/**
 * Matches the environment variables that the kubelet adds for Services:
 * https://kubernetes.io/docs/concepts/services-networking/service/#environment-variables
 */
const SERVICE_ENV_VARIABLE = /_SERVICE_(?:HOST|PORT)|_PORT_\d+_/;

/**
 * Warns about `$(NAME)` references to variables that are undefined or defined later. Containers with `envFrom` are
 * skipped, because it may define any variable before `env`.
 */
const findUnresolvedEnvReferences = (container: UnknownRecord): readonly string[] => {
  if (asArray(container['envFrom']).length > 0) return [];
  const env = asArray(container['env']).map(asRecord);
  const firstIndexByName = new Map(env.map(({ name }, index) => [name, index] as const).toReversed());
  const messages: string[] = [];
  for (const [index, { name, value }] of env.entries()) {
    const referencedNames = [...(asString(value) ?? '').matchAll(/(?<!\$)\$\(([A-Z][A-Z0-9_]*)\)/g)].map(
      ([, variable = '']) => variable,
    );
    const unresolvedName = referencedNames.find(
      (variable) =>
        (firstIndexByName.get(variable) ?? Number.POSITIVE_INFINITY) > index && !SERVICE_ENV_VARIABLE.test(variable),
    );
    if (unresolvedName === undefined) continue;
    const message = firstIndexByName.has(unresolvedName)
      ? `${quoteUserValue(String(name))} refers to ${quoteUserValue(unresolvedName)}, which is defined later, so Kubernetes does not expand it. Define that variable first`
      : `${quoteUserValue(String(name))} refers to an undefined variable, so Kubernetes does not expand its \`$(…)\`. Define the variable first, or substitute it in an earlier step`;
    messages.push(message);
  }
  return messages;
};

/** The Deployment to select from the manifest, and the images to set in it. */
export interface ManifestTarget {
  readonly deployment: string;
  /** The target namespace, or null if it is not known until the kubeconfig is loaded. */
  readonly namespace: string | null;
  readonly images: readonly ImageChange[];
  /** The position of the `image` input, for error messages. */
  readonly imagePlace: SourcePosition;
}

/**
 * Reads `manifest` and selects the target Deployment. Returns null if the input is unset, or if the file or Deployment
 * could not be found, which is reported.
 */
export const readManifestInput = (reader: ConfigReader, target: ManifestTarget | null): Manifest | null => {
  const file = readManifestFileObjects(reader);
  if (file === null || target === null) return null;
  const selection = selectTargetDeployment(file, target, reader.hasExternalController === true);
  if (!selection.ok) {
    reader.report(selection.problem.at, selection.problem.message, selection.problem.rule);
    return null;
  }

  const { deployment, issues } = applyImagesAndCheckTemplate(selection.value, target);
  for (const { at, message, rule } of issues) reader.report(at, message, rule);
  const manifest = buildManifestSpec(file, selection.value, deployment);

  const inputImages = target.images.map(({ image }) => image);
  for (const [rule, message] of listPodTemplateWarnings(getManifestPodTemplate(manifest), inputImages))
    reader.warn(rule, `${quoteUserValue(file.path)}: ${message}`);
  return manifest;
};

const withoutReporting = (reader: ConfigReader): ConfigReader => ({
  ...reader,
  report: () => undefined,
  warn: () => undefined,
});

/**
 * If `deployment` is unset, returns the name of the only Deployment in `manifest`. It reports nothing, because
 * `readManifestInput` reports the errors.
 */
export const inferDeploymentFromManifest = (reader: ConfigReader, images: readonly ImageChange[]): string | null => {
  if (reader.getInput('deployment') !== null || reader.isPossiblyUnread('deployment')) return null;
  const objects = readManifestFileObjects(withoutReporting(reader))?.objects ?? [];
  const [onlyMatch, ...otherDeployments] = objects.filter(({ kind }) => kind === 'Deployment');
  if (onlyMatch === undefined || otherDeployments.length > 0 || findOtherWorkloadRunningImage(objects, images) !== null)
    return null;
  return isDnsSubdomain(onlyMatch.name) ? onlyMatch.name : null;
};

/**
 * Finds a workload of another kind that runs the released image while no Deployment does. If the app is a StatefulSet,
 * the only Deployment may be its database, which must not get the app's image.
 */
const findOtherWorkloadRunningImage = (
  objects: readonly LocatedManifestObject[],
  images: readonly ImageChange[],
): LocatedManifestObject | null => {
  const repositories = images.map(({ image }) => getImageRepository(image));
  const workloadsWithImage = objects.filter(({ content }) => {
    const pod = asRecord(asRecord(asRecord(content['spec'])['template'])['spec']);
    return asArray(pod['containers']).some((container) =>
      repositories.includes(getImageRepository(asString(asRecord(container)['image']) ?? '')),
    );
  });
  // Jobs are ignored, because a Job with the app's image is usually its database migration.
  return workloadsWithImage.some(({ kind }) => kind === 'Deployment')
    ? null
    : (workloadsWithImage.find(({ kind }) => kind !== 'Job') ?? null);
};

/** Explains why `deployment` cannot be inferred from `manifest`. Returns null if the manifest could not be read. */
export const explainUninferableDeployment = (reader: ConfigReader, images: readonly ImageChange[]): string | null => {
  const file = readManifestFileObjects(withoutReporting(reader));
  if (file === null) return null;
  const deployments = file.objects.filter(({ kind }) => kind === 'Deployment');
  const imageOwner = deployments.length === 1 ? findOtherWorkloadRunningImage(file.objects, images) : null;
  const reason =
    imageOwner === null
      ? describeManifestContents(file.objects, deployments)
      : `\`image\` belongs to ${quoteUserValue(imageOwner.name)}, not to the Deployment ${quoteUserValue(deployments[0]?.name ?? '')}. ${describeUnsupportedWorkload(imageOwner)}`;
  return `. It cannot be inferred from ${quoteUserValue(file.path)}. ${reason}`;
};

const describeManifestContents = (
  objects: readonly LocatedManifestObject[],
  deployments: readonly LocatedManifestObject[],
): string => {
  const formatNames = (names: readonly string[]): string =>
    `${names.slice(0, MAX_LISTED_NAMES).map(quoteUserValue).join(', ')}${names.length > MAX_LISTED_NAMES ? ', …' : ''}`;
  if (deployments.length > 0) return `Deployments in the manifest: ${formatNames(deployments.map(({ name }) => name))}`;
  const kinds = [...new Set(objects.map(({ kind }) => kind))];
  const otherKindsText =
    kinds.length === 0 ? '' : `, only ${formatNames(kinds)}. Apply other kinds with \`kubectl apply\``;
  return `It contains no Deployments${otherKindsText}`;
};

const findManifestPathProblem = (reader: ConfigReader, path: string): string | null => {
  if (path.includes('\n'))
    return (
      findContentInsteadOfPathProblem(path, 'the manifest') ??
      '`manifest` takes one file, but several paths are listed. Combine them first with `kustomize build`, or with `cat` if each starts with `---`'
    );
  if (/[*?]/.test(path))
    return `\`manifest\` takes one file, but ${quoteUserValue(path)} is a glob. Combine the files first with \`kustomize build\`, or with \`cat\` if each starts with \`---\``;
  // Only a workflow input may name a manifest outside the workspace. A pull request can change the config file, and must
  // not be able to read files that other steps left on the runner.
  if (reader.getInput('manifest')?.source === 'input' && reader.isJobFile(path)) return null;
  return findWorkspacePathProblem(path, 'the manifest');
};

export interface ManifestFile {
  readonly path: string;
  readonly objects: readonly LocatedManifestObject[];
}

/** Reads the file that `manifest` names. Returns null if the input is unset, or if the file is invalid and was reported. */
const readManifestFileObjects = (reader: ConfigReader): ManifestFile | null => {
  const tree = getValidInput(reader, 'manifest');
  if (tree?.kind !== 'scalar') return null;
  const path = tree.text.trim();
  const reject = (message: string): null => {
    reader.report(tree.place, message);
    return null;
  };
  const pathProblem = findManifestPathProblem(reader, path);
  if (pathProblem !== null) return reject(pathProblem);

  const result = reader.readWorkspaceFile(path);
  if (result.kind === 'missing')
    return reject(
      describeMissingFile(path, 'Check that an earlier step checks out or generates it', reader.readWorkspaceFile),
    );
  if (result.kind === 'refused') return reject(describeFolderAsManifest(path, result.inside ?? [], result.why, reader));

  const { objects, issues } = parseManifestObjects(path, result.text, reader);
  for (const { at, message, rule } of issues) reader.report(at, message, rule);
  return objects === null || issues.length > 0 ? null : { path, objects };
};

const buildManifestSpec = (
  { path: file, objects }: ManifestFile,
  selected: LocatedManifestObject,
  deployment: Manifest['deployment'],
): Manifest => {
  const getLineAndColumn = (...path: readonly string[]) => {
    const { line, column } = selected.locate(path);
    return { line: line ?? 1, column: column ?? 1 };
  };
  return {
    file,
    deployment,
    namespace: selected.namespace,
    places: {
      deployment: getLineAndColumn(),
      namespace: getLineAndColumn('metadata', 'namespace'),
      selector: getLineAndColumn('spec', 'selector'),
      template: getLineAndColumn('spec', 'template'),
    },
    others: objects.filter((object) => object !== selected && !isHelmTestHook(object)).map(toSavedManifestObject),
  };
};

/**
 * Detects Helm test hooks, which `helm template` prints but only `helm test` creates:
 * https://helm.sh/docs/topics/chart_tests/
 */
const isHelmTestHook = ({ content }: LocatedManifestObject): boolean =>
  /^test(?:-success|-failure)?$/.test(
    asString(asRecord(asRecord(content['metadata'])['annotations'])['helm.sh/hook']) ?? '',
  );

const isRolloutWithOwnTemplate = ({ kind, content }: LocatedManifestObject): boolean =>
  kind === 'Rollout' && asRecord(content['spec'])['workloadRef'] == null;

const buildDeploymentNotFoundFinding = (at: SourcePosition, message: string): ConfigFinding =>
  createConfigFinding('manifest-deployment-not-found', at, message);

/**
 * Returns the manifest's target Deployment, or a finding that explains why it was not found. If an external controller
 * runs the release, an Argo Rollout with its own pod template is accepted too.
 */
const selectTargetDeployment = (
  file: ManifestFile,
  { deployment, namespace }: ManifestTarget,
  hasExternalController: boolean,
): Result<LocatedManifestObject, ConfigFinding> => {
  const deployments = file.objects.filter(
    (object) => object.kind === 'Deployment' || (hasExternalController && isRolloutWithOwnTemplate(object)),
  );
  const sameNamed = deployments.filter(({ name }) => name === deployment);
  const candidates = sameNamed.filter(
    (object) => namespace === null || object.namespace === null || object.namespace === namespace,
  );
  const [first, second] = candidates;
  if (first !== undefined && second !== undefined)
    return problem(buildDeploymentNotFoundFinding(second.locate([]), describeDuplicateDeployment(first, second)));
  if (first !== undefined) return ok(first);
  const [inOtherNamespace] = sameNamed;
  if (inOtherNamespace !== undefined)
    return problem(
      buildDeploymentNotFoundFinding(
        inOtherNamespace.locate(['metadata', 'namespace']),
        `Deployment ${quoteUserValue(deployment)} is in namespace ${quoteUserValue(inOtherNamespace.namespace ?? '')}, but the release targets ${quoteUserValue(namespace ?? '')}. Change one of them`,
      ),
    );
  return problem(explainMissingDeployment(file, deployments, deployment));
};

const describeDuplicateDeployment = (first: LocatedManifestObject, second: LocatedManifestObject): string => {
  const { line } = first.locate([]);
  const advice = first.namespace === second.namespace ? 'Remove one of them' : 'Set `namespace` to choose between them';
  return `Deployment ${quoteUserValue(second.name)} is already defined on line ${line}. ${advice}`;
};

const explainMissingDeployment = (
  { path, objects }: ManifestFile,
  deployments: readonly LocatedManifestObject[],
  deployment: string,
): ConfigFinding => {
  const sameName = objects.find(
    ({ kind, name, content }) =>
      name === deployment && isRecord(asRecord(content['spec'])['template']) && kind !== 'Deployment',
  );
  if (sameName !== undefined)
    return buildDeploymentNotFoundFinding(sameName.locate(['kind']), describeUnsupportedWorkload(sameName));
  const names = deployments.map(({ name }) => name);
  const closestName = findClosestName(deployment, names);
  const closestDeployment = deployments.find(({ name }) => name === closestName);
  if (closestDeployment !== undefined)
    return buildDeploymentNotFoundFinding(
      closestDeployment.locate(['metadata', 'name']),
      `The manifest has no Deployment ${quoteUserValue(deployment)}. Did you mean ${quoteUserValue(closestDeployment.name)}?`,
    );
  const contents = describeManifestContents(objects, deployments);
  const isTemplate = names.some((name) => describeUnexpandedVariable(name) !== null);
  const placeholderHint = isTemplate
    ? '. A name contains an unsubstituted placeholder. Run `envsubst` on the file first'
    : '';
  return buildDeploymentNotFoundFinding(
    { file: path, line: 1, column: 1, path: '' },
    `The manifest has no Deployment ${quoteUserValue(deployment)}. ${contents}${placeholderHint}`,
  );
};

const describeUnsupportedWorkload = ({ name, kind, content }: LocatedManifestObject): string => {
  const group = getApiGroup({ apiVersion: asString(content['apiVersion']) ?? '' });
  const workloadKind = findOtherWorkloadKind(`${kind}.${group}`);
  return workloadKind === null
    ? `${quoteUserValue(name)} is a ${kind}. Only Deployments support canary releases from a manifest`
    : `${formatNotDeploymentMessage(quoteUserValue(name), workloadKind)}. ${workloadKind.advice}`;
};

const MAX_LISTED_NAMES = 10;

/**
 * The fields of other manifest objects that are saved, to compare them with the cluster. The content of Secrets and of
 * unlisted kinds is never saved.
 */
const COMPARED_FIELDS_BY_KIND: Readonly<Record<string, readonly string[]>> = {
  'v1 ConfigMap': ['data', 'binaryData'],
  'v1 Service': ['spec'],
  'apps/v1 Deployment': ['spec'],
  'apps/v1 StatefulSet': ['spec'],
  'apps/v1 DaemonSet': ['spec'],
  'batch/v1 CronJob': ['spec'],
  'networking.k8s.io/v1 Ingress': ['spec'],
  'gateway.networking.k8s.io/v1 HTTPRoute': ['spec'],
};

const toSavedManifestObject = ({ content, kind, name, namespace, locate }: LocatedManifestObject): ManifestObject => {
  const apiVersion = asString(content['apiVersion']) ?? '';
  const members = COMPARED_FIELDS_BY_KIND[`${apiVersion} ${kind}`];
  const presentMembers = members?.filter((member) => content[member] != null);
  return {
    apiVersion,
    kind,
    namespace,
    name,
    line: locate([]).line ?? 1,
    content:
      presentMembers === undefined
        ? null
        : Object.fromEntries(presentMembers.map((member) => [member, copyAsJson(content[member])])),
  };
};
