import { basename, dirname, relative, sep } from 'node:path';
import { type ConfigRead, type ConfigText, readSpec, unlessFollowed } from '../config/read.ts';
import type { Catalogue } from '../config/release/routes.ts';
import { credentialsIn } from '../config/text/credentials.ts';
import { DEFAULT_CONFIG_PATHS, missingFile, pathProblem } from '../config/text/path.ts';
import { unquoted } from '../config/text/quotes.ts';
import { atInput, type ConfigFinding, findingAt } from '../findings/position.ts';
import { groupOf } from '../kube/objects/objects.ts';
import { PRESET_NAMES } from '../providers/presets/index.ts';
import { VENDORS } from '../providers/vendors/index.ts';
import type { ControlSpec, Spec } from '../rollout/model/spec.ts';
import { routeKinds } from '../routers/index.ts';
import { REFUSED_ROUTES, WORDS_INSTEAD } from '../routers/refused.ts';
import { readWorkspaceFile } from './files/workspace-file.ts';
import type { Invocation } from './invocation.ts';

/** `${{ github.workspace }}/k8s/web.yaml` names a file of the workspace too. */
export const withinWorkspace = (path: string, workspace: string): string =>
  path.startsWith(`${workspace}${sep}`) ? relative(workspace, path) : path;

/** The config file: the one named, or the usual one when it is there. */
const readFile = ({
  inputs,
  context,
  namedPaths = [],
}: Invocation): Pick<ConfigText, 'file' | 'spareFile'> & { readonly issue: ConfigFinding | null } => {
  const named = inputs.values['config'];
  const workspace = context.workspace ?? process.cwd();
  const found = DEFAULT_CONFIG_PATHS.filter((one) => readWorkspaceFile(workspace, one).kind !== 'missing');
  const [path, spareFile] = named === undefined ? found : [withinWorkspace(unquoted(named), workspace)];
  if (path === undefined) return { file: null, issue: null };
  const isNamed = namedPaths.includes(path);
  const wrong = isNamed ? null : pathProblem(path);
  const [root, inRoot] = isNamed ? [dirname(path), basename(path)] : [workspace, path];
  const read = wrong === null ? readWorkspaceFile(root, inRoot) : ({ kind: 'refused', why: wrong } as const);
  if (read.kind === 'read')
    return { file: { path, text: read.text }, issue: null, ...(spareFile === undefined ? {} : { spareFile }) };
  const message =
    read.kind === 'missing'
      ? missingFile(path, 'Check that the repository is checked out before this step', (one) =>
          readWorkspaceFile(workspace, one),
        )
      : read.why;
  return { file: null, issue: findingAt('invalid-config-file', atInput('config'), message) };
};

/** Whole applications are in it, as `kustomize build` prints them. */
const MANIFEST_KIB = 1_024;

export const CATALOGUE: Catalogue = {
  routeKinds: routeKinds.map(({ router, kind }) => ({ ...kind, router, group: groupOf(kind) })),
  wordsInstead: [
    ...REFUSED_ROUTES.map(({ words, why, wayOut }) => ({ words, advice: `${why}; ${wayOut}` })),
    ...WORDS_INSTEAD,
  ],
  presets: PRESET_NAMES,
  stores: VENDORS,
};

/** What is wrong for a release of our own may be right for one that an engine carries out: the cluster tells which it is. */
export const configure = (run: Invocation): ConfigRead => {
  const own = configureAs(run, 'own');
  return 'issues' in own ? unlessFollowed(own, configureAs(run, 'followed')) : own;
};

export const configureAs = (run: Invocation, as: 'own' | 'followed'): ConfigRead => {
  const { issue, ...files } = readFile(run);
  // None belongs there, and whoever put one there has published it already.
  run.mask(credentialsIn(files.file?.text ?? ''));
  const { values, unknown } = run.inputs;
  const workspace = run.context.workspace ?? process.cwd();
  const { temporary } = run.context;
  // azure/k8s-bake wrote there before 4.1.1: https://github.com/Azure/k8s-bake/pull/289
  const isTemporary = (path: string): boolean => temporary !== null && path.startsWith(`${temporary}${sep}`);
  const isOfJob = (path: string): boolean => isTemporary(path) || run.namedPaths?.includes(path) === true;
  const workspaceFile = (path: string) => {
    if (!isOfJob(path)) return readWorkspaceFile(workspace, path, MANIFEST_KIB);
    const root = isTemporary(path) ? (temporary ?? '') : dirname(path);
    return readWorkspaceFile(root, relative(root, path), MANIFEST_KIB);
  };
  const { manifest } = values;
  const inputs =
    manifest === undefined ? values : { ...values, manifest: withinWorkspace(unquoted(manifest), workspace) };
  return readSpec(
    {
      inputs,
      unknownInputs: unknown,
      ...files,
      fileIssue: issue,
      workspaceFile,
      isOfJob,
      findConversions: run.findConversions,
      follows: as === 'followed',
    },
    CATALOGUE,
  );
};

/** null: it could not be read. */
export const askedIn = (read: ConfigRead): Spec | ControlSpec | null =>
  'spec' in read ? read.spec : 'control' in read ? read.control : null;
