import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { BAD_IMAGE, expectCleanedUp, GOOD_IMAGE, type ResultOutput, STABLE_IMAGE } from '../acceptance/harness/shop.ts';
import { CLUSTER_ADMIN_RULES } from '../sandbox/cluster/access.ts';
import { buildShopObjects, ERRORS_METRIC } from '../sandbox/shop.ts';
import {
  type FinishedProcess,
  GOOD_RELEASE_ARGS,
  readStableImage,
  runOnLaptop,
  withLaptopAndCluster,
} from './laptop.ts';

const JSON_OUTPUT = ['-o', 'json'];
const ESCAPE = String.fromCharCode(27);

const parseJsonResult = ({ stdout }: FinishedProcess): ResultOutput => JSON.parse(stdout);
const getExitCodeAndStatus = (run: FinishedProcess): readonly unknown[] => [run.code, parseJsonResult(run).status];

describe.concurrent('the CLI without a terminal', () => {
  test(
    "prints a server's error as the server wrote it",
    withLaptopAndCluster({}, async (laptop, shop) => {
      const message = 'the job token has no access to this agent';
      shop.cluster.faults.push({
        matches: () => true,
        answer: { kind: 'status', code: 403, reason: 'Forbidden', message },
      });
      const { stdout, stderr } = await laptop.run(['status', 'checkout', '-n', 'shop']);

      expect(`${stdout}${stderr}`).toContain(message);
    }),
  );

  test(
    'run needs --yes, finds the config from a subfolder and prints only JSON, and rollback undoes it',
    withLaptopAndCluster({}, async (laptop, shop) => {
      laptop.write('.github/canary.yml', 'deployment: checkout\nweights: [30]\ninterval: 1s\ndrain: 1s\n');
      laptop.write('app/main.go', '');
      expect((await laptop.run(['run', '--image', GOOD_IMAGE])).code).toBe(2);
      expect(shop.cluster.calls).toEqual([]);

      const run = await laptop.run(
        ['run', '--image', GOOD_IMAGE, '-y', ...JSON_OUTPUT],
        {},
        join(laptop.folder, 'app'),
      );

      expect(getExitCodeAndStatus(run), run.stderr).toEqual([0, 'promoted']);
      expect(parseJsonResult(run).steps.map(({ weight }) => weight)).toEqual([30]);
      expect(run.stderr).not.toMatch(new RegExp(`${ESCAPE}|^::|github-token`, 'm'));
      expect(readFileSync(/^Full report: (.*)$/m.exec(run.stderr)?.[1] ?? '', 'utf8')).toContain('Event log');
      expect(getExitCodeAndStatus(await laptop.run(['rollback', ...JSON_OUTPUT]))).toEqual([0, 'promoted']);
      expect(readStableImage(shop)).toBe(STABLE_IMAGE);
    }),
  );

  test(
    'an API server error cannot inject workflow commands, and the JSON output keeps its text',
    withLaptopAndCluster({}, async (laptop, shop) => {
      const message = 'denied ##[error]forged\n::stop-commands::x';
      shop.cluster.faults.push({
        matches: ({ verb, resource }) => verb === 'create' && resource === 'deployments',
        answer: { kind: 'status', code: 422, reason: 'Invalid', message },
      });
      const text = await laptop.run(['plan', ...GOOD_RELEASE_ARGS]);
      const json = await laptop.run(['plan', ...GOOD_RELEASE_ARGS, ...JSON_OUTPUT]);

      expect(text.stderr).toContain('forged');
      for (const { stdout, stderr } of [text, json]) expect(`${stdout}\n${stderr}`).not.toMatch(/##\[|^\s*::/m);
      expect(parseJsonResult(json).reason).toContain('##[error]forged');
    }),
  );

  test(
    'the CLI rolls back a bad version and exits with 1',
    withLaptopAndCluster({ rps: 50 }, async (laptop, shop) => {
      const metrics = ['--prometheus', shop.prometheus.url, '--metrics-file', laptop.write('m.yml', ERRORS_METRIC)];
      const run = await laptop.run([
        'run',
        'checkout',
        '--image',
        BAD_IMAGE,
        '--weights=50',
        '--trickle=false',
        '--drain=1s',
        ...metrics,
        '-y',
      ]);

      expect(run.code, run.stderr).toBe(1);
      expect(run.stdout).toContain('rolled back at 50%');
      await expectCleanedUp(shop);
    }),
  );

  test(
    'status, pause, resume and promote control a rollout that another CI runs',
    withLaptopAndCluster({}, async (laptop, shop) => {
      const job = { CI_JOB_URL: 'https://gitlab.example/acme/checkout/-/jobs/7', CI_JOB_ID: '7' };
      const run = laptop.start(['run', ...GOOD_RELEASE_ARGS, '--interval', '10m', '-y', ...JSON_OUTPUT], job);
      await run.prints(/Holding for/);
      const watcher = laptop.start(['status', '-A', '--watch', ...JSON_OUTPUT]);
      await watcher.prints(/"weight":50/);

      expect((await laptop.run(['pause', 'checkout'])).stdout).toContain('paused by ada (CLI)');
      await watcher.prints(/"waits":\["paused"\]/);
      for (const name of ['resume', 'promote'])
        expect(getExitCodeAndStatus(await laptop.run([name, 'checkout', ...JSON_OUTPUT]))).toEqual([0, 'accepted']);

      expect(getExitCodeAndStatus(await run.done)).toEqual([0, 'promoted']);
      watcher.child.kill('SIGTERM');
      const lines = (await watcher.done).stdout.trim().split('\n');
      expect(lines.flatMap((line) => JSON.parse(line).rollouts)).toContainEqual(
        expect.objectContaining({ weight: 50, waits: ['paused'], runUrl: job.CI_JOB_URL }),
      );
      await expectCleanedUp(shop);
    }),
  );

  test(
    'SIGTERM aborts the rollout, cleans up, exits with 130 and blames no workflow',
    withLaptopAndCluster({}, async (laptop, shop) => {
      const run = laptop.start(['run', ...GOOD_RELEASE_ARGS, '-y', ...JSON_OUTPUT]);
      await run.prints(/Holding for/);
      run.child.kill('SIGTERM');

      expect(getExitCodeAndStatus(await run.done)).toEqual([130, 'aborted']);
      const { stderr } = await run.done;
      const report = readFileSync(/Full report: (.+)/.exec(stderr)?.[1] ?? '', 'utf8');
      for (const text of [stderr, report, (await laptop.run(['history'])).stdout])
        expect(text).not.toMatch(/workflow\s+run/);
      await expectCleanedUp(shop);
    }),
  );

  test(
    'abort ends a rollout that was left paused, and exits with 0',
    withLaptopAndCluster({}, async (laptop, shop) => {
      const run = await laptop.run(['run', ...GOOD_RELEASE_ARGS, '--interval=1s', '--until=50', '-y', ...JSON_OUTPUT]);

      expect(getExitCodeAndStatus(run), run.stderr).toEqual([0, 'paused']);
      expect((await laptop.run(['status'])).stdout).toMatch(/Traffic .* 50%/);
      expect(getExitCodeAndStatus(await laptop.run(['abort', 'checkout', ...JSON_OUTPUT]))).toEqual([0, 'aborted']);
      await expectCleanedUp(shop);
    }),
  );

  test(
    '--as, --context, --kubeconfig and -n choose the identity and the target',
    withLaptopAndCluster({}, async (laptop, shop) => {
      const serviceAccount = 'system:serviceaccount:shop:deployer';
      const config = { ...JSON.parse(shop.cluster.kubeconfig()), 'current-context': 'gone' };
      config.contexts[0].context.namespace = 'default';
      const target = ['--kubeconfig', laptop.write('config', JSON.stringify(config)), '--context=sandbox', '-n=shop'];
      const plan = (): Promise<FinishedProcess> =>
        laptop.run(['--as', serviceAccount, 'plan', ...GOOD_RELEASE_ARGS, ...target, '-o=json']);

      const rejectedRun = await plan();
      expect([rejectedRun.code, parseJsonResult(rejectedRun).reasonCode]).toEqual([2, 'forbidden']);
      shop.cluster.token(serviceAccount, CLUSTER_ADMIN_RULES);
      const plannedRun = await plan();
      expect(getExitCodeAndStatus(plannedRun), plannedRun.stdout).toEqual([0, 'planned']);
      expect(new Set(shop.cluster.calls.map(({ user }) => user))).toEqual(new Set([serviceAccount]));
    }),
  );

  test(
    'a flag can name a file outside the repository, and the config file cannot',
    withLaptopAndCluster({}, async (laptop) => {
      const manifest = laptop.write('../rendered.json', JSON.stringify(buildShopObjects({ image: GOOD_IMAGE })[0]));
      laptop.write('../good.yml', 'weights: [40]\n');
      laptop.write('../bad.yml', `manifest: ${manifest}\n`);
      const plan = (...args: readonly string[]) => laptop.run(['plan', 'checkout', ...args, ...JSON_OUTPUT]);

      expect(getExitCodeAndStatus(await plan('--config', '../good.yml', '--manifest', manifest))).toEqual([
        0,
        'planned',
      ]);
      expect(parseJsonResult(await plan('--config', '../bad.yml')).reasonCode).toBe('invalid-config');
    }),
  );

  test('reports all invalid flags at once, without quoting a secret', () =>
    runOnLaptop({}, async (laptop) => {
      const secret = 'kq83hd72mz91xw04';
      const flags = ['--weights', secret, '--no-data-timeout', 'soon'];
      const run = await laptop.run(['plan', 'checkout', ...flags], { CANARY_ROLLOUT_GITHUB_TOKEN: secret });
      const unknownFlagRun = await laptop.run(['plan', `--slack-tokn=${secret}`]);

      expect([run.code, run.stdout, unknownFlagRun.code]).toEqual([2, '', 2]);
      expect(run.stderr.match(/^ +--[\w-]+/gm)?.map((flag) => flag.trim())).toEqual([
        '--image',
        '--no-data-timeout',
        '--weights',
      ]);
      expect(run.stderr).not.toMatch(/workflow|GitHub/);
      expect(`${run.stderr}${unknownFlagRun.stderr}`).not.toContain(secret);
    }));

  test('migrate converts a Flagger Canary from a folder of the repository', () =>
    runOnLaptop({}, async (laptop) => {
      const spec = {
        targetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'checkout' },
        provider: 'istio',
        service: { port: 80 },
        analysis: { interval: '1m', stepWeights: [10, 40] },
      };
      const canary = { apiVersion: 'flagger.app/v1beta1', kind: 'Canary', metadata: { name: 'checkout' }, spec };
      laptop.write('k8s/canary.yaml', JSON.stringify(canary));
      const run = await laptop.run(['migrate', '--from', 'k8s']);

      expect(run.code, run.stderr).toBe(0);
      expect(run.stdout).toMatch(/weights: .*10, 40/);
    }));
});
