// Runs a workflow's `run:` step in a real bash. The call blocks, so virtual time does not advance while it runs.
import { spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { type KubeObject, type PodTemplate, viewSpec } from '../cluster/objects.ts';
import { parseFileCommands } from '../runner/commands.ts';

export interface ShellResult {
  readonly code: number | null;
  readonly stdout: string;
  readonly outputs: Readonly<Record<string, string>>;
}

export interface ShellStep {
  readonly script: string;
  readonly env: Readonly<Record<string, string>>;
  readonly workspace: string;
  /** The directory that `runner.temp` names. */
  readonly temp: string;
  /** The only kubeconfig that kubectl accepts, and the Deployments that it may read. */
  readonly kubeconfig: string;
  readonly deployments: readonly KubeObject[];
}

/**
 * The sandbox cannot serve a child process, so this mock kubectl reads a snapshot. It supports only the command that
 * reads a Deployment's image.
 */
const MOCK_KUBECTL_SCRIPT = `#!/bin/bash
state=$(dirname "$0")
if [ ! -f "$KUBECONFIG" ] || [ "$(cat "$KUBECONFIG")" != "$(cat "$state/kubeconfig")" ]; then
  echo 'error: You must be logged in to the server (Unauthorized)' >&2; exit 1
fi
if [ "$*" != "get deployment $3 -n $5 --ignore-not-found -o jsonpath={.spec.template.spec.containers[0].image}" ]; then
  echo "test/sandbox/examples/shell.ts cannot play: kubectl $*" >&2; exit 2
fi
[ ! -f "$state/$5_$3" ] || cat "$state/$5_$3"
`;

const installMockKubectl = (folder: string, { kubeconfig, deployments }: ShellStep): void => {
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, 'kubectl'), MOCK_KUBECTL_SCRIPT, { mode: 0o755 });
  writeFileSync(join(folder, 'kubeconfig'), kubeconfig);
  for (const deployment of deployments) {
    const image = viewSpec<{ template: PodTemplate }>(deployment).template.spec.containers[0]?.image ?? '';
    writeFileSync(join(folder, `${deployment.metadata.namespace}_${deployment.metadata.name}`), image);
  }
};

/** Without `shell:`, GitHub runs `bash -e FILE`. */
export const runShellStep = (step: ShellStep): ShellResult => {
  const { script, workspace, temp } = step;
  const [bin, file, output] = [join(temp, 'bin'), join(temp, 'step.sh'), join(temp, 'output')];
  installMockKubectl(bin, step);
  writeFileSync(file, script);
  writeFileSync(output, '');
  const path = `${bin}${delimiter}${process.env['PATH']}`;
  const env = { PATH: path, HOME: temp, RUNNER_TEMP: temp, GITHUB_OUTPUT: output, ...step.env };
  const { status, stdout, stderr, error } = spawnSync('bash', ['-e', file], { cwd: workspace, env, encoding: 'utf8' });
  if (error !== undefined) throw error;
  return { code: status, stdout: stdout + stderr, outputs: parseFileCommands(readFileSync(output, 'utf8')) };
};
