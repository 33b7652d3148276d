import { expect, test } from 'vitest';
import { type NotificationLine, toPlainTextLine } from '../../../../src/base/model/notification.ts';
import { buildReleaseNotification } from '../../../../src/report/notification/notification.ts';
import { ALL_NOTIFICATION_FIXTURES, NOTIFYING_RUN } from './fixtures.ts';

const run = { ...NOTIFYING_RUN, url: 'https://example.invalid/acme/shop/actions/runs/812' };

const MESSAGES = Object.entries(ALL_NOTIFICATION_FIXTURES).flatMap(([name, { situation, now }]) => {
  const notification = buildReleaseNotification(situation, run, now);
  const bodyLines =
    notification?.blocks.flatMap((block): readonly NotificationLine[] => (block.kind === 'lines' ? block.lines : [])) ??
    [];
  return notification === null ? [] : [{ name, lines: [notification.headline, ...bodyLines] }];
});

test.each(MESSAGES)('the chat message for $name has at most three lines and a link to the run', ({ lines }) => {
  expect(lines.length).toBeLessThanOrEqual(4);
  expect(lines.at(-1)?.at(-1)?.url).toMatch(/\/actions\/runs\/\d+/);
});

test('chat messages match their golden file', async () => {
  const text = MESSAGES.map(({ name, lines }) =>
    [name, ...lines.map((line) => `  ${toPlainTextLine(line)}`)].join('\n'),
  );

  await expect(`${text.join('\n\n')}\n`).toMatchFileSnapshot('chat-messages.txt');
});
