// The `Tools` port: child processes and files of this machine.
import { spawn } from 'node:child_process';
import {
  existsSync,
  globSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { isAbsolute, join, relative, resolve } from 'node:path';
import { decodedText } from '../kube/kubeconfig/text.ts';
import type { ManifestFiles, ProgramResult, Tools } from '../ports/application.ts';
import type { Environment } from '../ports/host.ts';

export interface ToolsOptions {
  readonly workspace: string;
  /** The job's temporary folder. Manifests may be there too. */
  readonly temporary: string | null;
  /** Absolute paths that the user typed on the command line. They may be anywhere. */
  readonly namedPaths?: readonly string[];
  readonly environment: Environment;
  /** A kubeconfig with only the context in use. It is asked for on each call, because credentials may be renewed. */
  readonly kubeconfig: () => string;
}

const LARGEST_MIB = 64;
/** Helm prints the chart's files beside the manifests. */
const LARGEST_OUTPUT_BYTES = 4 * LARGEST_MIB * 1024 * 1024;
const KUSTOMIZATIONS = ['kustomization.yaml', 'kustomization.yml', 'Kustomization'];

const execute = (program: string, args: readonly string[], cwd: string, env: Environment): Promise<ProgramResult> =>
  new Promise((done) => {
    const child = spawn(program, [...args], { cwd, env, stdio: ['ignore', 'pipe', 'pipe'], windowsHide: true });
    const chunks: Buffer[] = [];
    let [size, stderr] = [0, ''];
    child.stdout.on('data', (chunk: Buffer) => {
      size += chunk.length;
      if (size <= LARGEST_OUTPUT_BYTES) chunks.push(chunk);
    });
    child.stderr.setEncoding('utf8').on('data', (chunk: string) => {
      stderr = (stderr + chunk).slice(-64 * 1024);
    });
    child.on('error', () => done({ kind: 'not-installed' }));
    child.on('close', (code) =>
      size > LARGEST_OUTPUT_BYTES
        ? done({ kind: 'exited', code: 1, stdout: '', stderr: `Error: the release is larger than ${LARGEST_MIB} MiB` })
        : done({ kind: 'exited', code: code ?? 1, stdout: Buffer.concat(chunks).toString('utf8'), stderr }),
    );
  });

/** `HELM_KUBEAPISERVER`, `HELM_KUBETOKEN` and the like would override the kubeconfig. */
const helm = async (options: ToolsOptions, args: readonly string[]): Promise<ProgramResult> => {
  const kept = Object.entries(options.environment).filter(([name]) => !/^(?:HELM_KUBE|INPUT_)/.test(name));
  const folder = mkdtempSync(join(options.temporary ?? tmpdir(), 'canary-rollout-'));
  try {
    const KUBECONFIG = join(folder, 'kubeconfig');
    writeFileSync(KUBECONFIG, options.kubeconfig(), { mode: 0o600 });
    return await execute('helm', args, options.workspace, { ...Object.fromEntries(kept), KUBECONFIG });
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
};

const isInside = (root: string | null, path: string): boolean => {
  if (root === null || !existsSync(root)) return false;
  const inside = relative(realpathSync(root), realpathSync(path));
  return !/^\.\.(?:[\\/]|$)/.test(inside) && !isAbsolute(inside);
};

/** As `kubectl apply -f`: the YAML and JSON files of a folder, without its subfolders. */
const filesIn = (path: string): readonly string[] =>
  statSync(path).isDirectory()
    ? readdirSync(path)
        .filter((name) => /\.(?:ya?ml|json)$/.test(name))
        .sort()
        .map((name) => join(path, name))
        .filter((file) => existsSync(file) && statSync(file).isFile())
    : [path];

const manifests = ({ workspace, temporary, namedPaths = [] }: ToolsOptions, path: string): ManifestFiles => {
  const refused = (why: string): ManifestFiles => ({ kind: 'refused', why });
  const full = resolve(workspace, path);
  const matches = existsSync(full) ? [full] : globSync(path, { cwd: workspace }).map((one) => resolve(workspace, one));
  const found = matches.filter((one) => existsSync(one)).sort();
  if (found.length === 0) return refused('does not exist. Check the path, and add a checkout step before this one');
  const files = [...new Set(found.flatMap(filesIn))];
  if ([...found, ...files].some((one) => ![workspace, temporary, ...namedPaths].some((root) => isInside(root, one))))
    return refused('is outside the workspace and `runner.temp`');
  const own = KUSTOMIZATIONS.find((name) => existsSync(join(full, name)) || full === resolve(full, '..', name));
  if (own !== undefined)
    return { kind: 'kustomization', folder: existsSync(join(full, own)) ? full : resolve(full, '..') };
  if (files.length === 0) return refused('has no .yaml, .yml or .json file. For subfolders, write `FOLDER/**/*.yaml`');
  if (files.reduce((sum, file) => sum + statSync(file).size, 0) > LARGEST_MIB * 1024 * 1024)
    return refused(`is larger than ${LARGEST_MIB} MiB`);
  const read = files.map((file) => ({ path: relative(workspace, file), text: decodedText(readFileSync(file)) }));
  const undecoded = read.find(({ text }) => text === null);
  return undecoded === undefined
    ? { kind: 'files', files: read.map(({ path, text }) => ({ path, text: text ?? '' })) }
    : refused(`has a file that is not UTF-8: ${undecoded.path}`);
};

export const createTools = (options: ToolsOptions): Tools => ({
  environment: options.environment,
  run: (program, args) =>
    program === 'helm' ? helm(options, args) : execute(program, args, options.workspace, options.environment),
  manifests: (path) => manifests(options, path),
});
