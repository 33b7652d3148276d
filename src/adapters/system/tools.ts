// Implements the `Tools` interface by running Helm, kubectl and Kustomize as child processes.
import { spawn } from 'node:child_process';
import { readFileSync, statSync } from 'node:fs';
import { resolve } from 'node:path';
import type { EnvironmentVariables } from '../../base/ports/host.ts';
import type { PrivateFolder, Program, ProgramResult, RunOptions, Tools } from '../../base/ports/whole-release.ts';
import { findManifestFiles, MAX_MANIFEST_MIB, type ManifestRoots } from './manifest-files.ts';
import { type FolderFiles, openPrivateFolder } from './private-folder.ts';

export interface ToolsOptions extends ManifestRoots {
  readonly env: EnvironmentVariables;
  /**
   * Returns a kubeconfig that contains only the context in use. The function is called for each Helm command, because
   * credentials may have been renewed.
   */
  readonly exportKubeconfig: () => string;
}

/**
 * The most bytes that a tool may print. This is more than the size limit for manifests, because Helm prints the chart's
 * files in addition to the manifests.
 */
const MAX_OUTPUT_BYTES = 4 * MAX_MANIFEST_MIB * 1024 * 1024;
const MAX_ERROR_LENGTH = 64 * 1024;

interface LaunchOptions {
  readonly cwd: string;
  readonly env: EnvironmentVariables;
  readonly stdin: string | undefined;
  /** The open file descriptors that the child process inherits after its standard streams. */
  readonly fileDescriptors: readonly number[];
}

const spawnProgram = (program: Program, args: readonly string[], launch: LaunchOptions): Promise<ProgramResult> =>
  new Promise((finish) => {
    const { cwd, env, stdin, fileDescriptors } = launch;
    const child = spawn(program, [...args], {
      cwd,
      env,
      stdio: [stdin === undefined ? 'ignore' : 'pipe', 'pipe', 'pipe', ...fileDescriptors],
      // Helm runs in its own process group, so that it does not receive the Ctrl-C that a terminal sends to the
      // action's group. An interrupted Helm would fail or undo its upgrade.
      detached: program === 'helm',
      windowsHide: true,
    });
    const chunks: Buffer[] = [];
    let size = 0;
    let stderr = '';
    // Errors on stdin are ignored. If the program exits without reading its input, its exit code reports the failure.
    child.stdin?.on('error', () => undefined).end(stdin);
    child.stdout?.on('data', (chunk: Buffer) => {
      size += chunk.length;
      if (size <= MAX_OUTPUT_BYTES) chunks.push(chunk);
    });
    child.stderr?.setEncoding('utf8').on('data', (chunk: string) => {
      stderr = (stderr + chunk).slice(-MAX_ERROR_LENGTH);
    });
    child.on('error', () => finish({ kind: 'not-installed' }));
    child.on('close', (code) => {
      if (size > MAX_OUTPUT_BYTES) {
        const error = `Error: the release is larger than ${MAX_MANIFEST_MIB} MiB`;
        finish({ kind: 'exited', code: 1, stdout: '', stderr: error });
        return;
      }
      finish({ kind: 'exited', code: code ?? 1, stdout: Buffer.concat(chunks).toString('utf8'), stderr });
    });
  });

const readFileOrFolder: Tools['readPath'] = (path) => {
  try {
    const stats = statSync(path);
    if (stats.isDirectory()) return { kind: 'folder' };
    return stats.isFile() ? { kind: 'file', content: readFileSync(path) } : null;
  } catch {
    return null;
  }
};

const runProgram = (
  options: ToolsOptions,
  folder: FolderFiles,
  program: Program,
  args: readonly string[],
  { stdin, extraEnv }: RunOptions = {},
): Promise<ProgramResult> => {
  const launch = { cwd: options.workspace, stdin, fileDescriptors: folder.fileDescriptors };
  if (program !== 'helm') return spawnProgram(program, args, { ...launch, env: { ...options.env, ...extraEnv } });
  // Helm does not inherit the `HELM_KUBE*` variables. No setting is lost, because `parseHelmCommand` has rejected any
  // of them that differ from the action's kubeconfig.
  const inheritedVariables = Object.entries(options.env).filter(([name]) => !/^(?:HELM_KUBE|INPUT_)/.test(name));
  const kubeconfig = extraEnv?.['KUBECONFIG'] ?? folder.writeSecret(options.exportKubeconfig());
  const env = { ...Object.fromEntries(inheritedVariables), ...extraEnv, KUBECONFIG: kubeconfig };
  // If Helm cannot read the file in KUBECONFIG, it falls back to the cluster that it runs in. With `--kubeconfig` it
  // fails instead.
  return spawnProgram(program, args.toSpliced(1, 0, `--kubeconfig=${kubeconfig}`), { ...launch, env });
};

export const createLocalTools = (options: ToolsOptions): Tools => {
  const withFolder = async <Value>(use: (folder: PrivateFolder) => Promise<Value>): Promise<Value> => {
    const folder = openPrivateFolder(options.tempFolder);
    const run: Tools['run'] = (program, args, runOptions) => runProgram(options, folder, program, args, runOptions);
    try {
      return await use({ ...folder, run });
    } finally {
      folder.remove();
    }
  };
  return {
    env: options.env,
    run: (program, args, runOptions) => withFolder((folder) => folder.run(program, args, runOptions)),
    withFolder,
    nodePath: process.execPath,
    readPath: (path) => readFileOrFolder(resolve(options.workspace, path)),
    loadManifests: (path) => findManifestFiles(options, path),
  };
};
