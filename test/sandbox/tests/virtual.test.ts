import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, test } from 'vitest';
import { SETTING_WEIGHT_50 } from '../../acceptance/log-lines.ts';
import { inShop, openShop } from '../../acceptance/shop.ts';
import { virtual } from '../../virtual-world.ts';

describe('virtual time', () => {
  test('jumps to the next timer, in the order in which they are due', async () => {
    const [startedAt, order] = [Date.now(), [] as string[]];
    setTimeout(() => order.push('a day'), 86_400_000);
    setTimeout(() => order.push('a minute'), 60_000);
    await sleep(86_400_001);

    expect([Date.now() - startedAt, order]).toEqual([86_400_001, ['a minute', 'a day']]);
  });

  test('waits for what is done in the same turn, and for the next ones that it causes', async () => {
    const seen: string[] = [];
    setTimeout(() => seen.push(`${Date.now()}`), 5);
    const before = Date.now();
    for (let turn = 0; turn < 20; turn += 1) await new Promise((resolve) => setImmediate(resolve));

    expect([Date.now(), seen]).toEqual([before, []]);
  });

  test('begins anew with a quick network, however slow the world before was', async () => {
    const endOfPlan = async () => {
      await virtual.restart(1);
      const shop = await openShop();
      await shop.release({ command: 'plan' });
      await shop.stop();
      return Date.now();
    };
    const first = await endOfPlan();
    virtual.latency(() => 40);

    expect(await endOfPlan()).toBe(first);
  });

  test(
    'lets a killed run do nothing more',
    inShop({}, async (shop) => {
      const die = new AbortController();
      const seen = (line: string): void => void (SETTING_WEIGHT_50.test(line) && die.abort());
      const { signal } = await shop.release({}, { die: die.signal, onLine: seen });
      const asked = shop.cluster.calls.length;
      await sleep(600_000);

      expect([signal, shop.cluster.calls.length - asked]).toEqual(['SIGKILL', 0]);
    }),
  );
});
