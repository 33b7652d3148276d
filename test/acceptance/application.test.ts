import { describe, expect, test } from 'vitest';
import { expectFinding } from './findings.ts';
import { GOOD } from './shop.ts';
import { expectStatus } from './steering.ts';
import { expectNothingLeft, FORMS, type Form, inWholeShop } from './whole.ts';

const OLD = ['1.4.1', '1.4.1', '1.4.1'];
const newIn = (form: Form): readonly string[] => ['1.4.2', '1.4.2', form === 'followers' ? '1.4.1' : '1.4.2'];

describe.concurrent.each(FORMS)('a whole release by %s', (form) => {
  test('migrates once, promotes everything, is then unchanged, and `command: rollback` takes it all back', () =>
    inWholeShop(form, async (shop) => {
      expectStatus(await shop.deploy(GOOD), 'promoted', 'completed', 0);
      expect([shop.versions(), shop.app.migrations]).toEqual([newIn(form), [GOOD]]);
      expectStatus(await shop.deploy(GOOD), 'unchanged', 'already-running', 0);

      const back = await shop.deploy(GOOD, { command: 'rollback', image: '' });
      expectStatus(back, 'promoted', 'completed', 0);
      expectFinding(back, 'rollback-incomplete', 'warning', 'Job migrate');
      if (form === 'apply') expectFinding(back, 'rollback-incomplete', 'warning', 'Secret mail');
      expect([shop.versions(), shop.app.migrations]).toEqual([OLD, [GOOD]]);
      expectNothingLeft(shop);
    }));
});
