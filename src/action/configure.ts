import { relative, sep } from 'node:path';
import { INPUTS } from '../config/inputs/inputs.ts';
import { ignoredWarning, isSurelyOfWith, keysOfWith } from '../config/inputs/undeclared.ts';
import { type ConfigRead, type ConfigText, readSpec, unlessFollowed } from '../config/read.ts';
import type { Catalogue } from '../config/release/routes.ts';
import { hiderOf } from '../config/secrets/without-credentials.ts';
import { credentialsIn } from '../config/text/credentials.ts';
import { DEFAULT_CONFIG_PATHS, missingFile, pathProblem } from '../config/text/path.ts';
import { unquoted } from '../config/text/quotes.ts';
import { plain } from '../config/text/tree.ts';
import { typedInput } from '../config/typed-inputs.ts';
import { isAllowed } from '../findings/allow.ts';
import { finding } from '../findings/finding.ts';
import { atInput, type ConfigFinding, findingAt, renderFinding } from '../findings/position.ts';
import { groupOf } from '../kube/objects/objects.ts';
import { PRESET_NAMES } from '../providers/presets/index.ts';
import { VENDORS } from '../providers/vendors/index.ts';
import type { ControlSpec, Spec } from '../rollout/model/spec.ts';
import { routeKinds } from '../routers/index.ts';
import { REFUSED_ROUTES, WORDS_INSTEAD } from '../routers/refused.ts';
import { mask, readInputs } from './runner/toolkit.ts';
import { readWorkspaceFile } from './runner/workspace-file.ts';
import type { Process } from './start.ts';

/** `${{ github.workspace }}/k8s/web.yaml` names a file of the workspace too. */
export const withinWorkspace = (path: string, workspace: string): string =>
  path.startsWith(`${workspace}${sep}`) ? relative(workspace, path) : path;

/** `GITHUB_WORKFLOW_REF` is `owner/name/.github/workflows/FILE@REF`. */
const keysInWorkflow = ({ environment, context }: Process): readonly string[] => {
  const path = /\/(\.github\/workflows\/[^/@]+)@/.exec(environment['GITHUB_WORKFLOW_REF'] ?? '')?.[1];
  const read = path === undefined ? null : readWorkspaceFile(context.workspace ?? process.cwd(), path);
  return keysOfWith({
    workflow: read?.kind === 'read' ? read.text : '',
    job: environment['GITHUB_JOB'] ?? '',
    action: environment['GITHUB_ACTION_REPOSITORY'] ?? '',
  });
};

/** An undeclared name is an error only where it is known to be under `with:`. Any other is ignored with a warning. */
export const withInputs = (run: Process): Process => {
  const values = readInputs(INPUTS.map(({ name }) => name));
  const { unknown } = run.inputs;
  const written = unknown.length === 0 ? [] : [...unknown.filter(isSurelyOfWith), ...keysInWorkflow(run)];
  const ignored = run.inputs.unknown.filter((name) => !written.includes(name));
  const next = { ...run, inputs: { values, unknown: run.inputs.unknown.filter((name) => written.includes(name)) } };
  if (ignored.length > 0 && !run.isPost && !isAllowed('input-ignored', configureAs(next, 'own').allow)) {
    const message = hiderOf({ inputs: values, unknownInputs: ignored, file: null })(ignoredWarning(ignored));
    run.log.warning(renderFinding(finding('input-ignored', '', message)));
  }
  return next;
};

/** The config file: the one named, or the usual one when it is there. */
const readFile = ({
  inputs,
  context,
}: Process): Pick<ConfigText, 'file' | 'spareFile'> & { readonly issue: ConfigFinding | null } => {
  const named = inputs.values['config'];
  const workspace = context.workspace ?? process.cwd();
  const found = DEFAULT_CONFIG_PATHS.filter((one) => readWorkspaceFile(workspace, one).kind !== 'missing');
  const [path, spareFile] = named === undefined ? found : [withinWorkspace(unquoted(named), workspace)];
  if (path === undefined) return { file: null, issue: null };
  const wrong = pathProblem(path);
  const read = wrong === null ? readWorkspaceFile(workspace, path) : ({ kind: 'refused', why: wrong } as const);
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
export const configure = (run: Process): ConfigRead => {
  const own = configureAs(run, 'own');
  return 'issues' in own ? unlessFollowed(own, configureAs(run, 'followed')) : own;
};

export const configureAs = (run: Process, as: 'own' | 'followed'): ConfigRead => {
  const { issue, ...files } = readFile(run);
  // None belongs there, and whoever put one there has published it already.
  mask(credentialsIn(files.file?.text ?? ''));
  const { values, unknown } = run.inputs;
  const workspace = run.context.workspace ?? process.cwd();
  const { temporary } = run.context;
  // azure/k8s-bake wrote there before 4.1.1: https://github.com/Azure/k8s-bake/pull/289
  const isOfJob = (path: string): boolean => temporary !== null && path.startsWith(`${temporary}${sep}`);
  const workspaceFile = (path: string) =>
    isOfJob(path)
      ? readWorkspaceFile(temporary ?? '', relative(temporary ?? '', path), MANIFEST_KIB)
      : readWorkspaceFile(workspace, path, MANIFEST_KIB);
  const { manifest } = values;
  const inputs =
    manifest === undefined ? values : { ...values, manifest: withinWorkspace(unquoted(manifest), workspace) };
  return readSpec(
    { inputs, unknownInputs: unknown, ...files, fileIssue: issue, workspaceFile, isOfJob, follows: as === 'followed' },
    CATALOGUE,
  );
};

/**
 * For the post step: steps in between may have removed the manifest or changed the config file, and what main began has to
 * be finished all the same. What is needed for that is what `command: abort` needs.
 */
export const configureAgain = (run: Process): ConfigRead => {
  const read = configure(run);
  if (askedIn(read) !== null) return read;
  const values = { ...run.inputs.values, command: 'abort' };
  return configure({ ...run, inputs: { ...run.inputs, values } });
};

/** null: it could not be read. */
export const askedIn = (read: ConfigRead): Spec | ControlSpec | null =>
  'spec' in read ? read.spec : 'control' in read ? read.control : null;

export const isMigration = ({ inputs }: Process): boolean =>
  plain(typedInput('command', inputs.values['command'] ?? '')) === 'migrate';
