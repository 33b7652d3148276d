import { describe, expect, test } from 'vitest';
import {
  formatReceivedEventTypes,
  listSlackThreadTexts,
  type MockNotificationTargets,
  startAuditedNotificationTargets,
} from '../../sandbox/notification-targets.ts';
import {
  type ControllerShop,
  expectControllerRolloutEnded,
  inControllerShop,
  letTimePass,
} from '../harness/controller-shop.ts';
import { BAD_IMAGE, GOOD_IMAGE } from '../harness/shop.ts';

const inControllerShopWithNotifiers = (
  name: 'Flagger' | 'Argo',
  body: (shop: ControllerShop, receivers: MockNotificationTargets) => Promise<void>,
) =>
  inControllerShop(name, async (shop) => {
    const receivers = await startAuditedNotificationTargets(shop);
    await body(shop, receivers).finally(() => receivers.stop());
  });

describe.concurrent('notifications for a release that a controller runs', () => {
  test(
    'sends one Slack message and one trace for an Argo release that spans two jobs',
    inControllerShopWithNotifiers('Argo', async (shop, receivers) => {
      const env = { OTEL_EXPORTER_OTLP_ENDPOINT: `${receivers.url}/otlp`, OTEL_EXPORTER_OTLP_PROTOCOL: 'http/json' };
      await shop.start({ ...receivers.inputs, until: '20' }, { env }).ended;
      await shop.give('resume', receivers.inputs, { env: { ...env, GITHUB_RUN_ID: '9' } });

      expect(listSlackThreadTexts(receivers)).toEqual([[expect.stringMatching(/^🟢/)]]);
      expect(formatReceivedEventTypes(receivers)).toBe('started step step promoted');
      const traces = JSON.stringify(receivers.taken('/otlp/v1/traces'));
      expect(new Set(traces.match(/"traceId":"\w+"/g)).size).toBe(1);
      expect(traces).toMatch(/step 1: 20%.*step 2.*verdict: promoted/);
      expectControllerRolloutEnded(shop, GOOD_IMAGE);
    }),
  );

  test(
    "a sweep reports Flagger's rollback in the Slack message of a lost runner",
    inControllerShopWithNotifiers('Flagger', async (shop, receivers) => {
      await (await shop.underWay({ ...receivers.inputs, image: BAD_IMAGE })).die();
      await letTimePass(90_000);
      await shop.give('sweep', receivers.inputs);

      expect(listSlackThreadTexts(receivers)).toEqual([Array(2).fill(expect.stringMatching(/rolled back/))]);
    }),
  );
});
