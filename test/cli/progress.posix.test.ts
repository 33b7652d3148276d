import { describe, expect, test } from 'vitest';
import type { Shop } from '../acceptance/harness/shop.ts';
import { CLI_COMMAND, GOOD_RELEASE_ARGS, type Laptop, withLaptopAndCluster } from './laptop.ts';
import { startInPty } from './pty.ts';

const PROGRESS_LINE = /… \d+s/;

/** The credential plugin declines the interactive login, and then delays the first request by two seconds. */
const writeSlowKubeconfig = (laptop: Laptop, shop: Shop): string => {
  const config = JSON.parse(shop.cluster.kubeconfig());
  const credential = JSON.stringify({ status: { token: config.users[0].user.token } });
  const script = `case "$KUBERNETES_EXEC_INFO" in *'"interactive":true'*) exit 1 ;; esac; sleep 2; echo '${credential}'`;
  config.users[0].user = { exec: { command: 'sh', args: ['-c', script] } };
  return laptop.write('kubeconfig', JSON.stringify(config));
};

describe.concurrent('the progress line', () => {
  test.each([['status'], ['history'], ['sweep'], ['rbac', 'checkout'], ['init', 'checkout', '--without-metrics']])(
    'a slow %s shows progress, and removes it at the end',
    (...args) =>
      withLaptopAndCluster({}, async (laptop, shop) => {
        const pty = laptop.terminal(args, { KUBECONFIG: writeSlowKubeconfig(laptop, shop) });

        expect(await pty.exited, pty.text()).toBe(0);
        expect(pty.raw()).toMatch(PROGRESS_LINE);
        expect(pty.text()).not.toMatch(PROGRESS_LINE);
      })(),
  );

  test(
    'run shows progress during the pre-flight checks, and not at its prompt',
    withLaptopAndCluster({}, async (laptop, shop) => {
      const env = { KUBECONFIG: writeSlowKubeconfig(laptop, shop) };
      const pty = laptop.terminal(['run', ...GOOD_RELEASE_ARGS], env);
      await pty.shows(/Start the rollout\?/);
      await laptop.run(['status'], env);

      expect(pty.raw()).toMatch(PROGRESS_LINE);
      expect(pty.text()).not.toMatch(PROGRESS_LINE);
    }),
  );

  test.each([
    ['| cat', false],
    ['> result.json; cat result.json', true],
  ])('`-o json %s` prints valid JSON, with progress: %s', (redirection, hasProgress) =>
    withLaptopAndCluster({}, async (laptop, shop) => {
      const env = { PATH: process.env['PATH'], KUBECONFIG: writeSlowKubeconfig(laptop, shop) };
      const command = ['sh', '-c', `"$@" status -o json ${redirection}`, 'sh', ...CLI_COMMAND];
      const pty = startInPty(command, { cwd: laptop.folder, env });
      await pty.exited;

      expect(JSON.parse(pty.text().slice(pty.text().indexOf('{')))).toMatchObject({ rollouts: [] });
      expect(PROGRESS_LINE.test(pty.raw())).toBe(hasProgress);
    })(),
  );
});
