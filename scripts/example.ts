// Runs the example workflows with `act`, offline and without containers. The sandbox replaces the cluster and GitHub.
//
//    node scripts/example.ts PATH-OF-ACT
import { spawn } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { startSandbox } from '../test/sandbox/index.ts';
import { buildShopObjects } from '../test/sandbox/shop.ts';

const root = join(import.meta.dirname, '..');
const REPOSITORY = 'acme/checkout';
const ACT_TIMEOUT_MS = 180_000;

interface ActResult {
  readonly code: number | null;
  readonly text: string;
}

type Sandbox = Awaited<ReturnType<typeof startSandbox>>;

/**
 * Runs a workflow with `act`. Its folders stay out of the checkout and the user's home, and secrets are passed in the
 * environment, never as arguments.
 */
const runWorkflowWithAct = (
  sandbox: Sandbox,
  home: string,
  workflow: string,
  ...options: readonly string[]
): Promise<ActResult> =>
  new Promise((resolve, reject) => {
    const [program = 'act'] = process.argv.slice(2);
    const baseArgs = [
      ['workflow_dispatch', '-W', `.github/workflows/${workflow}`, '-P', 'ubuntu-latest=-self-hosted'],
      ['--no-cache-server', '--env', `GITHUB_API_URL=${sandbox.github.url}`],
      ['--env', `GITHUB_REPOSITORY=${REPOSITORY}`, '-s', 'KUBECONFIG', '-s', 'GITHUB_TOKEN'],
    ].flat();
    const child = spawn(program, [...baseArgs, ...options], {
      cwd: root,
      stdio: ['ignore', 'pipe', 'pipe'],
      timeout: ACT_TIMEOUT_MS,
      env: {
        ...process.env,
        HOME: home,
        XDG_CACHE_HOME: join(home, 'cache'),
        XDG_CONFIG_HOME: join(home, 'config'),
        KUBECONFIG: readFileSync(sandbox.kubeconfigPath, 'utf8'),
        GITHUB_TOKEN: sandbox.github.token,
      },
    });
    const parts: string[] = [];
    const onOutput = (chunk: Buffer): void => {
      parts.push(chunk.toString());
      process.stdout.write(chunk);
    };
    child.stdout.on('data', onOutput);
    child.stderr.on('data', onOutput);
    child.on('error', reject);
    child.on('close', (code) => resolve({ code, text: parts.join('') }));
  });

const results: boolean[] = [];
const recordAssertion = (description: string, passed: boolean): void => {
  results.push(passed);
  console.log(`${passed ? 'passed' : 'FAILED'}: ${description}`);
};

const getStableSpecJson = (sandbox: Sandbox): string =>
  JSON.stringify(sandbox.cluster.get('apps/v1', 'Deployment', 'shop', 'checkout')?.spec ?? null);

const home = mkdtempSync(join(tmpdir(), 'canary-rollout-act-'));
const sandbox = await startSandbox({ github: { repository: REPOSITORY } });
try {
  sandbox.cluster.apply(buildShopObjects());
  await sandbox.ready('shop', 'checkout');
  sandbox.traffic.start({ rps: 200, target: 'httproute/checkout', namespace: 'shop' });
  await sandbox.measured();

  const before = sandbox.cluster.writes().length;
  const plan = await runWorkflowWithAct(
    sandbox,
    home,
    'manual-release.yml',
    '--input',
    'image=registry.example/checkout:1.4.2',
  );
  recordAssertion('manual release, plan only: the job succeeds', plan.code === 0);
  recordAssertion('manual release, plan only: nothing is written', sandbox.cluster.writes().length === before);

  const validArgs = [
    ['--input', 'image=registry.example/checkout:1.4.2'],
    ['--var', 'CANARY_INTERVAL=2s'],
  ].flat();
  const release = await runWorkflowWithAct(sandbox, home, 'example-release.yml', ...validArgs);
  recordAssertion('example release: the job succeeds', release.code === 0);
  recordAssertion('example release: its last step has the status', / \| promoted - /.test(release.text));
  recordAssertion('example release: stable runs the new image', getStableSpecJson(sandbox).includes('checkout:1.4.2'));
  recordAssertion('example release: no token is in the log', !release.text.includes(sandbox.cluster.adminToken));

  const invalidArgs = [
    ['--input', 'image=registry.example/checkout:1.4.3'],
    ['--var', 'CANARY_INTERVAL=60'],
  ].flat();
  const rejected = await runWorkflowWithAct(sandbox, home, 'example-release.yml', ...invalidArgs);
  recordAssertion('an interval without a unit: the job fails', rejected.code === 1);
  recordAssertion('an interval without a unit: the status says rejected', / \| rejected - /.test(rejected.text));
  recordAssertion("every GitHub request matches GitHub's OpenAPI description", sandbox.github.violations.length === 0);
} finally {
  await sandbox.stop();
  rmSync(home, { recursive: true, force: true });
}
const failed = results.filter((passed) => !passed).length;
console.log(`${results.length - failed} passed, ${failed} failed`);
process.exitCode = failed === 0 ? 0 : 1;
