import { describe, expect, test } from 'vitest';
import { cloneSpec, expectCleanedUp, GOOD_IMAGE, type Shop, STABLE_IMAGE } from '../acceptance/harness/shop.ts';
import { GOOD_RELEASE_ARGS, readStableImage, withLaptopAndCluster } from './laptop.ts';
import { CTRL_C } from './pty.ts';

const CONFIRMATION_PROMPT = /Start the rollout\?/;
const HOLDING_AT_50_PERCENT = /● 50% \([1-9]\d*s of 60s\)/;
const ANSI_COLOUR_CODE = new RegExp(`${String.fromCharCode(27)}\\[(?:3\\d|9\\d|1|2)m`);

const buildMetricsFlags = (shop: Shop): readonly string[] => [
  '--prometheus',
  shop.prometheus.url,
  '--metrics',
  'preset: auto',
];

describe.concurrent('the CLI in a pseudo-terminal', () => {
  test(
    'run prints the plan, writes nothing before the confirmation, and promotes after a yes',
    withLaptopAndCluster({}, async (laptop, shop) => {
      const pty = laptop.terminal(['run', ...GOOD_RELEASE_ARGS, '--interval', '1s']);

      expect(await pty.shows(CONFIRMATION_PROMPT)).toMatch(/1\.4\.1 → 1\.4\.2[\s\S]*50%[\s\S]*Start/);
      expect(shop.cluster.writes()).toEqual([]);
      pty.type('y');

      expect(await pty.exited, pty.text()).toBe(0);
      expect(readStableImage(shop)).toBe(GOOD_IMAGE);
      expect(pty.raw()).toMatch(ANSI_COLOUR_CODE);
      expect(pty.raw()).toContain('CANARY');
      expect(pty.text(), 'no frame is left behind').not.toContain('CANARY');
      await expectCleanedUp(shop);
    }),
  );

  test.each([
    ['Enter', '\r', 2],
    ['Ctrl-C', CTRL_C, 130],
  ])('%s at the confirmation prompt changes nothing, and NO_COLOR turns colour off', (_, key, code) =>
    withLaptopAndCluster({}, async (laptop, shop) => {
      const pty = laptop.terminal(['run', ...GOOD_RELEASE_ARGS], { NO_COLOR: '1' });
      await pty.shows(CONFIRMATION_PROMPT);
      pty.type(key);

      expect(await pty.exited, pty.text()).toBe(code);
      expect(shop.cluster.writes()).toEqual([]);
      expect(pty.raw()).not.toMatch(ANSI_COLOUR_CODE);
    })(),
  );

  test(
    'run and status --watch show live metrics of both versions, and Ctrl-C aborts the rollout',
    withLaptopAndCluster({ rps: 50 }, async (laptop, shop) => {
      const routeSpecBefore = cloneSpec(shop.object('HTTPRoute', 'checkout'));
      const pty = laptop.terminal([
        'run',
        ...GOOD_RELEASE_ARGS,
        ...buildMetricsFlags(shop),
        '--trickle=false',
        '--yes',
      ]);
      const watcher = laptop.terminal(['status', '--watch']);
      const metricsTable =
        /Error rate +0% \(0\/[1-9][\d,]*\) +0% \(0\/[1-9][\s\S]*Latency p99, all steps +\S.* ms +\S.* ms/;

      for (const screen of await Promise.all([pty.shows(metricsTable), watcher.shows(metricsTable)])) {
        expect(screen).toMatch(/Traffic +█{15}░{15} +50%/);
        expect(screen).toMatch(/Pods ready +\d\/\d +3\/3/);
        expect(screen.match(/CANARY/g)).toHaveLength(1);
      }
      pty.type(CTRL_C);

      expect(await pty.exited, pty.text()).toBe(130);
      expect(pty.text()).toContain('aborted at 50%');
      expect(pty.text()).not.toMatch(/workflow/);
      expect([cloneSpec(shop.object('HTTPRoute', 'checkout')), readStableImage(shop)]).toEqual([
        routeSpecBefore,
        STABLE_IMAGE,
      ]);
      await watcher.shows(/shop\/checkout has ended/);
      watcher.type(CTRL_C);
      expect(await watcher.exited).toBe(0);
      await expectCleanedUp(shop);
    }),
  );

  test(
    'closing the terminal returns all traffic to stable',
    withLaptopAndCluster({}, async (laptop, shop) => {
      const routeSpecBefore = cloneSpec(shop.object('HTTPRoute', 'checkout'));
      const pty = laptop.terminal(['run', ...GOOD_RELEASE_ARGS, '--yes']);
      await pty.shows(HOLDING_AT_50_PERCENT);
      pty.hangUp();

      expect(await pty.exited).toBe(130);
      expect(cloneSpec(shop.object('HTTPRoute', 'checkout'))).toEqual(routeSpecBefore);
      await expectCleanedUp(shop);
    }),
  );

  test(
    'a second Ctrl-C exits at once, and sweep cleans up',
    withLaptopAndCluster({}, async (laptop, shop) => {
      const pty = laptop.terminal(['run', ...GOOD_RELEASE_ARGS, '--drain', '12s', '--yes']);
      await pty.shows(HOLDING_AT_50_PERCENT);
      pty.type(CTRL_C);
      await pty.shows(/Draining the canary/);
      // Further Ctrl-C presses within a second of the first are ignored, so keep pressing.
      const keyPressTimer = setInterval(() => pty.type(CTRL_C), 200);

      expect(await pty.exited.finally(() => clearInterval(keyPressTimer))).toBe(130);
      expect(shop.listLeftovers()).not.toEqual([]);
      const sweepRun = await laptop.run(['sweep', 'checkout']);
      expect(sweepRun.code, sweepRun.stderr).toBe(0);
      await expectCleanedUp(shop);
    }),
  );

  test(
    'a credential plugin can prompt in the terminal, and prompts once for both plan and release',
    withLaptopAndCluster({}, async (laptop, shop) => {
      const config = JSON.parse(shop.cluster.kubeconfig());
      const credential = JSON.stringify({ status: { token: config.users[0].user.token } });
      const script = `case "$KUBERNETES_EXEC_INFO" in *'"interactive":true'*) ;; *) exit 1 ;; esac
        printf 'MFA code: ' >&2; read code; [ "$code" = 123456 ] && echo '${credential}'`;
      config.users[0].user = { exec: { command: 'sh', args: ['-c', script], interactiveMode: 'Always' } };
      const kubeconfig = laptop.write('kubeconfig', JSON.stringify(config));
      const pty = laptop.terminal(['run', ...GOOD_RELEASE_ARGS, '--interval', '1s', '--kubeconfig', kubeconfig]);
      await pty.shows(/MFA code:/);
      pty.type('123456\r');
      await pty.shows(CONFIRMATION_PROMPT);
      pty.type('y');

      expect(await pty.exited, pty.text()).toBe(0);
      expect(pty.text().match(/MFA code/g)).toHaveLength(1);
    }),
  );
});
