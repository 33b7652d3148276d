import { expect, onTestFinished, test } from 'vitest';
import { buildPushEvent } from '../../sandbox/github/events.ts';
import { formatReceivedEventTypes, startAuditedNotificationTargets } from '../../sandbox/notification-targets.ts';
import { LONG_TIMEOUT, waitMs } from '../harness/lifecycle.ts';
import { HOLDING_WEIGHT } from '../harness/log-lines.ts';
import { expectStatus, startShopRelease } from '../harness/rollout-control.ts';
import { HEAD_SHA, inShop } from '../harness/shop.ts';

const OPTIONS = { github: { pulls: [{ number: 7, headSha: HEAD_SHA }] }, prometheus: { scrapeIntervalMs: 5_000 } };

test.for([
  [3, false],
  [28, true],
] as const)(
  'a 401 that lasts %is during a step is reported in the comment and notifications: %s',
  ([seconds, isReported]) =>
    inShop(OPTIONS, async (shop) => {
      const targets = await startAuditedNotificationTargets(shop);
      onTestFinished(() => targets.stop());
      const inputs = { ...targets.inputs, interval: '3m', comment: 'auto' };
      const running = startShopRelease(shop, inputs, { ...LONG_TIMEOUT, event: buildPushEvent(HEAD_SHA) });
      const isCommentAlarmed = () => shop.github.comments[0]?.body.includes('⛔');
      await running.waitForLogLine(HOLDING_WEIGHT);
      await waitMs(30_000);
      const until = Date.now() + seconds * 1_000;
      shop.cluster.faults.push({
        matches: () => Date.now() < until,
        answer: { kind: 'status', code: 401, reason: 'Unauthorized', message: 'Unauthorized' },
      });
      await waitMs(seconds * 1_000);

      expect(isCommentAlarmed()).toBe(isReported);
      expect(formatReceivedEventTypes(targets).includes('access-lost')).toBe(isReported);
      await waitMs(60_000);
      expect(isCommentAlarmed()).toBe(false);
      expectStatus(await running.ended, 'promoted', 'completed', 0);
    })(),
);
