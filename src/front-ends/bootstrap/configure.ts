import { basename, dirname, relative, sep } from 'node:path';
import { PRESET_NAMES } from '../../adapters/providers/presets/index.ts';
import { METRICS_VENDORS } from '../../adapters/providers/vendors/index.ts';
import { routeKinds } from '../../adapters/routers/index.ts';
import { MISTAKEN_ROUTE_KINDS, UNSUPPORTED_ROUTERS } from '../../adapters/routers/unsupported.ts';
import { buildWholeInputPosition, type ConfigFinding, createConfigFinding } from '../../base/findings/position.ts';
import { getApiGroup } from '../../base/kube/objects.ts';
import type { ControlSpec, Spec } from '../../base/model/spec.ts';
import type { RawConfigText } from '../../config/create-reader.ts';
import { selectMemberConfigText, withoutInputsOfNamedDeployments } from '../../config/group.ts';
import { deferControllerDependentErrors, parseConfigToSpec } from '../../config/read.ts';
import type { AdapterCatalog } from '../../config/release/routes.ts';
import type { ConfigResult } from '../../config/result.ts';
import { findCredentialsInText } from '../../config/text/credentials.ts';
import { MAX_CONFIG_FILE_KIB } from '../../config/text/limits.ts';
import { DEFAULT_CONFIG_PATHS, describeMissingFile, findWorkspacePathProblem } from '../../config/text/path.ts';
import { readWorkspaceFile } from './files/workspace-file.ts';
import type { Invocation } from './invocation.ts';

/**
 * Converts an absolute path inside the workspace, such as `${{ github.workspace }}/k8s/web.yaml`, to a relative one.
 * Other paths are returned unchanged.
 */
export const toWorkspaceRelativePath = (path: string, workspace: string): string =>
  path.startsWith(`${workspace}${sep}`) ? relative(workspace, path) : path;

/** Reads the config file that the `config` input names, or else the default config file if it exists. */
const loadConfigFile = ({
  inputs,
  context,
  commandLinePaths = [],
}: Invocation): Pick<RawConfigText, 'file' | 'shadowedFile'> & { readonly issue: ConfigFinding | null } => {
  const configInput = inputs.values['config'];
  const workspace = context.workspace ?? process.cwd();
  const existingPaths = DEFAULT_CONFIG_PATHS.filter(
    (candidatePath) => readWorkspaceFile(workspace, candidatePath).kind !== 'missing',
  );
  const [path, shadowedFile] =
    configInput === undefined ? existingPaths : [toWorkspaceRelativePath(configInput, workspace)];
  if (path === undefined) return { file: null, issue: null };

  const reject = (message: string) => ({
    file: null,
    issue: createConfigFinding('invalid-config-file', buildWholeInputPosition('config'), message),
  });
  const isUserNamedPath = commandLinePaths.includes(path);
  const pathError = isUserNamedPath ? null : findWorkspacePathProblem(path);
  if (pathError !== null) return reject(pathError);

  const [root, pathInRoot] = isUserNamedPath ? [dirname(path), basename(path)] : [workspace, path];
  const result = readWorkspaceFile(root, pathInRoot, MAX_CONFIG_FILE_KIB);
  if (result.kind === 'refused' && result.isTooLarge)
    return reject(
      `${result.why}, the limit for a config file. Give some services or environments a file of their own, and select it with \`config\``,
    );
  if (result.kind === 'refused') return reject(result.why);
  if (result.kind === 'missing') {
    const advice = 'Check the path, and that the repository is checked out';
    return reject(describeMissingFile(path, advice, (candidatePath) => readWorkspaceFile(workspace, candidatePath)));
  }
  return { file: { path, text: result.text }, issue: null, ...(shadowedFile === undefined ? {} : { shadowedFile }) };
};

/** The size limit for `manifest` allows for a whole application, as printed by `kustomize build`. */
const MAX_MANIFEST_KIB = 1_024;

export const ADAPTER_CATALOG: AdapterCatalog = {
  routeKinds: routeKinds.map(({ router, kind }) => ({ ...kind, routerName: router, group: getApiGroup(kind) })),
  unsupportedRoutes: [
    ...UNSUPPORTED_ROUTERS.map(({ aliases, reason, advice }) => ({ aliases, advice: `${reason}; ${advice}` })),
    ...MISTAKEN_ROUTE_KINDS,
  ],
  presetNames: PRESET_NAMES,
  providers: METRICS_VENDORS,
};

/**
 * Parses the configuration. If it is invalid for a rollout that this action runs itself, it is parsed again under the
 * rules for Flagger and Argo Rollouts. Only the cluster shows whether one of those controllers runs the release.
 */
export const loadConfiguration = (run: Invocation): ConfigResult => {
  const nativeResult = loadConfigurationForControllerMode(run, 'own');
  if (nativeResult.kind !== 'invalid') return nativeResult;
  return deferControllerDependentErrors(nativeResult, loadConfigurationForControllerMode(run, 'controller'));
};

export const loadConfigurationForControllerMode = (run: Invocation, mode: 'own' | 'controller'): ConfigResult =>
  parseConfigToSpec({ ...loadConfigText(run), hasExternalController: mode === 'controller' }, ADAPTER_CATALOG);

/** Parses the configuration of one Deployment in a release of several. A rollback can add one that the step omits. */
export const loadMemberConfiguration = (
  run: Invocation,
  deployment: string,
  isAddedByRollback: boolean,
): ConfigResult => {
  const stepText = loadConfigText(run);
  const text = selectMemberConfigText(
    isAddedByRollback ? withoutInputsOfNamedDeployments(stepText) : stepText,
    deployment,
  );
  // `sweep` may have `namespace: *`, which cannot be combined with a Deployment.
  const namespace = text.inputs['namespace']?.replace('*', '') ?? '';
  return parseConfigToSpec({ ...text, inputs: { ...text.inputs, namespace } }, ADAPTER_CATALOG);
};

const loadConfigText = (run: Invocation): RawConfigText => {
  const { issue, ...files } = loadConfigFile(run);
  // Credentials do not belong in the config file, and any that are committed there have already leaked. They are still
  // masked in the log.
  run.maskSecrets(findCredentialsInText(files.file?.text ?? ''));
  const { values, unknown } = run.inputs;
  const workspace = run.context.workspace ?? process.cwd();
  const { tempFolder } = run.context;
  // Manifests may also be in the runner's temporary folder, where azure/k8s-bake before 4.1.1 writes them:
  // https://github.com/Azure/k8s-bake/pull/289
  const isTemporary = (path: string): boolean => tempFolder !== null && path.startsWith(`${tempFolder}${sep}`);
  const isAllowedOutsideFile = (path: string): boolean =>
    isTemporary(path) || run.commandLinePaths?.includes(path) === true;
  const readInputFile = (path: string) => {
    if (!isAllowedOutsideFile(path)) return readWorkspaceFile(workspace, path, MAX_MANIFEST_KIB);
    const root = isTemporary(path) ? (tempFolder ?? '') : dirname(path);
    return readWorkspaceFile(root, relative(root, path), MAX_MANIFEST_KIB);
  };
  const { manifest } = values;
  const inputs =
    manifest === undefined ? values : { ...values, manifest: toWorkspaceRelativePath(manifest, workspace) };
  return {
    inputs,
    unknownInputs: unknown,
    ...files,
    fileIssue: issue,
    readWorkspaceFile: readInputFile,
    isAllowedOutsideFile,
    findConversions: run.findConversions,
    onManifestObjects: run.secrets.addObjects,
  };
};

/** Returns the spec of the release or control command, or null if the configuration is invalid. */
export const getParsedSpec = (config: ConfigResult): Spec | ControlSpec | null => {
  if (config.kind === 'release') return config.spec;
  return config.kind === 'control' ? config.control : null;
};
