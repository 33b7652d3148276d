import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, test } from 'vitest';
import { SETTING_WEIGHT_50 } from '../../acceptance/harness/log-lines.ts';
import { inShop, openShop } from '../../acceptance/harness/shop.ts';
import { virtualAction } from '../../virtual-world.ts';

describe('virtual time', () => {
  test('advances virtual time to each timer in the order in which they are due', async () => {
    const [startedAt, order] = [Date.now(), [] as string[]];
    setTimeout(() => order.push('a day'), 86_400_000);
    setTimeout(() => order.push('a minute'), 60_000);
    await sleep(86_400_001);

    expect([Date.now() - startedAt, order]).toEqual([86_400_001, ['a minute', 'a day']]);
  });

  test('does not advance virtual time while `setImmediate` callbacks are pending', async () => {
    const firedAt: string[] = [];
    setTimeout(() => firedAt.push(`${Date.now()}`), 5);
    const before = Date.now();
    for (let turn = 0; turn < 20; turn += 1) await new Promise((resolve) => setImmediate(resolve));

    expect([Date.now(), firedAt]).toEqual([before, []]);
  });

  test('resets the simulated network latency when virtual time restarts', async () => {
    const runPlanAndGetEndTime = async () => {
      await virtualAction.restart(1);
      const shop = await openShop();
      await shop.release({ command: 'plan' });
      await shop.stop();
      return Date.now();
    };
    const first = await runPlanAndGetEndTime();
    virtualAction.latency(() => 40);

    expect(await runPlanAndGetEndTime()).toBe(first);
  });

  test(
    'makes no more API calls after a run is killed in virtual time',
    inShop({}, async (shop) => {
      const die = new AbortController();
      const killAtWeight50 = (line: string): void => void (SETTING_WEIGHT_50.test(line) && die.abort());
      const { signal } = await shop.release({}, { die: die.signal, onLine: killAtWeight50 });
      const callsAtKill = shop.cluster.calls.length;
      await sleep(600_000);

      expect([signal, shop.cluster.calls.length - callsAtKill]).toEqual(['SIGKILL', 0]);
    }),
  );
});
