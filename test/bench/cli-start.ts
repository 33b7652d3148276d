// Compares the CPU time of the bundled CLI's `--help` and `status` with bare Node's. Arguments are passed to `status`,
// which uses the current kubeconfig.
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';

const RUNS = 21;
const cli = join(process.env['CLI_CHECKOUT'] ?? join(import.meta.dirname, '../..'), 'bin/canary-rollout.cjs');

const measureCpuMs = (args: readonly string[]): number => {
  const script = 'TIMEFORMAT="%3U %3S"; time "$@" >/dev/null 2>&1';
  const { status, stderr } = spawnSync('bash', ['-c', script, 'bash', process.execPath, ...args], { encoding: 'utf8' });
  if (status !== 0) throw new Error(`node ${args.join(' ')} exited with ${status}`);
  return stderr.split(' ').reduce((sum, seconds) => sum + Number(seconds) * 1000, 0);
};

const commands = [
  { name: 'node -e 0', args: ['-e', '0'] },
  { name: '--help', args: [cli, '--help'] },
  { name: 'status', args: [cli, 'status', ...process.argv.slice(2)] },
];
// The commands take turns, so that a change in the machine's speed affects all of them.
const rounds = Array.from({ length: RUNS }, () => commands.map(({ args }) => measureCpuMs(args)));
const getMedianMs = (index: number): number =>
  rounds.map((round) => round[index] ?? 0).toSorted((a, b) => a - b)[Math.floor(RUNS / 2)] ?? 0;
for (const [index, { name }] of commands.entries())
  console.log(
    `${name.padEnd(10)} ${getMedianMs(index).toFixed(0)} ms  ${(getMedianMs(index) / getMedianMs(0)).toFixed(1)}x`,
  );
