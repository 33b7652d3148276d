import { readdirSync, readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { GENERATED_DASHBOARDS } from '../../../../scripts/dashboards.ts';
import { cloudEventsTarget } from '../../../../src/adapters/notifiers/events.ts';
import { grafanaTarget } from '../../../../src/adapters/notifiers/grafana.ts';
import { NOTIFICATION_TARGETS } from '../../../../src/adapters/notifiers/index.ts';
import { pagerDutyTarget } from '../../../../src/adapters/notifiers/pagerduty.ts';
import { slackBotTarget } from '../../../../src/adapters/notifiers/slack.ts';
import { teamsTarget } from '../../../../src/adapters/notifiers/teams.ts';
import { toPlainTextLine } from '../../../../src/base/model/notification.ts';
import { buildReportHeadline } from '../../../../src/report/headline.ts';
import { toPlainText } from '../../../../src/report/inline.ts';
import { createTextSpan } from '../../../../src/report/notification/blocks.ts';
import { buildReleaseNotification } from '../../../../src/report/notification/notification.ts';
import { buildHostileTextFixture } from '../../../fakes/report-fixtures.ts';
import {
  ALL_NOTIFICATION_FIXTURES,
  buildFixtureNotification,
  NOTIFIER_INPUT_VALUES,
  NOTIFYING_RUN,
  openTestNotifier,
} from './fixtures.ts';

const NOTIFIED_FIXTURES = Object.values(ALL_NOTIFICATION_FIXTURES).filter(
  ({ situation, now }) => buildReleaseNotification(situation, NOTIFYING_RUN, now) !== null,
);

describe('a notification', () => {
  test("a notification has the report's headline, and no markup or pod logs", () => {
    for (const fixture of NOTIFIED_FIXTURES) {
      const message = buildFixtureNotification(fixture);

      expect(toPlainTextLine(message.headline)).toBe(toPlainText(buildReportHeadline(fixture.situation, fixture.now)));
      expect(JSON.stringify(message.blocks)).not.toMatch(
        /\*\*|&#\d|&nbsp|<\/?(?:sub|details|code|br)|\]\(http|Analysis details/,
      );
      for (const line of fixture.pods?.flatMap(({ logLines }) => logLines) ?? [])
        expect(JSON.stringify(message)).not.toContain(line);
    }
  });

  test.each([
    ['running', false],
    ['held-no-data', false],
    ['paused', false],
    ['left-at-weight', false],
    ['promoted', false],
    ['first-release', false],
    ['approval', true],
    ['left-by-cancel', true],
    ['rolled-back-counted', true],
    ['aborted-by-cancel', true],
    ['halted-promoting', true],
    ['first-release-not-ready', true],
  ])('decides whether the notification for "%s" needs attention: %s', (name, needsAttention) => {
    expect(buildFixtureNotification(name).events.some((event) => event.needsAttention)).toBe(needsAttention);
  });
});

describe.each(NOTIFICATION_TARGETS)('the notification target $name', (target) => {
  test('a notification target is disabled until it is configured', () => {
    expect(target.open({ values: {}, headers: {}, env: {}, warn: () => undefined })).toBeNull();
  });

  test('sends a notification for every final status, and keeps secrets out of its saved memos', async () => {
    for (const fixture of NOTIFIED_FIXTURES.filter(
      (candidate) => !['running', 'paused'].includes(buildFixtureNotification(candidate).facts.status),
    )) {
      const { notify, sent, memos, warnings } = openTestNotifier(target);
      await notify(buildFixtureNotification(fixture));

      expect([sent.length > 0, warnings]).toEqual([true, []]);
      for (const value of Object.values(NOTIFIER_INPUT_VALUES)) expect(JSON.stringify([...memos])).not.toContain(value);
    }
  });

  test('resends the same notification after a temporary 503', async () => {
    const { notify, sent, answers } = openTestNotifier(target);
    answers.push(503);
    await expect(notify('promoted')).rejects.toMatchObject({ problem: 'passing' });
    await notify('promoted');

    expect(sent[1]?.body).toBe(sent[0]?.body);
  });
});

const listSlackMethods = (sent: readonly { url: string }[]): string =>
  sent.map(({ url }) => url.split('.').at(-1)).join(' ');

describe('a chat message', () => {
  test('reposts a deleted Slack message for the final result, but not for a step', async () => {
    const { notify, sent, answers } = openTestNotifier(slackBotTarget);
    await notify('preparing');
    answers.push('{"ok":false,"error":"message_not_found"}');
    for (const fixture of ['first-numbers', 'running', 'promoted']) await notify(fixture);

    expect(listSlackMethods(sent)).toBe('postMessage update postMessage');
  });

  test('does not edit the Slack message that a tampered state points to', async () => {
    const first = openTestNotifier(slackBotTarget);
    await first.notify('preparing');
    first.memos.set('message', first.memos.get('message')?.replace('C1', 'C2') ?? '');
    const { notify, sent } = openTestNotifier(slackBotTarget, {}, first.memos);
    await notify('rolled-back-counted');

    expect(sent.map(({ body }) => JSON.parse(body).channel)).toEqual(['releases']);
  });

  test('posts the Slack thread reply even if editing the message fails', async () => {
    const { notify, sent, answers } = openTestNotifier(slackBotTarget);
    await notify('preparing');
    answers.push(500);
    await expect(notify('halted-promoting')).rejects.toThrow('500');
    await notify('halted-promoting');

    expect(listSlackMethods(sent)).toBe('postMessage update postMessage update');
  });

  test('posts a Slack message at most twice if Slack never responds', async () => {
    const { notify, sent, answers, warnings } = openTestNotifier(slackBotTarget);
    answers.push(null, null, null);
    for (let attempt = 0; attempt < 4; attempt += 1) await notify('running').catch(() => undefined);

    expect([sent.length, warnings]).toEqual([2, ['no response within 15s']]);
  });

  test.each([
    ['{"ok":false,"error":"not_in_channel"}', /Invite the app/],
    ['{"ok":false,"error":"missing_scope"}', /chat:write/],
    ['{"ok":false,"error":"xoxb-1 is wrong"}', /^the response is not from the Slack API/],
    [302, /Redirects are not followed/],
  ])('warns with advice if Slack responds with %s', async (response, advice) => {
    const { notify, answers, warnings } = openTestNotifier(slackBotTarget);
    answers.push(response);
    await notify('running');

    expect(warnings).toEqual([expect.stringMatching(advice)]);
  });

  test.each([slackBotTarget, teamsTarget])(
    'truncates a 1,000-line message to fit $title, and refers to the job summary',
    async (chat) => {
      const { notify, sent } = openTestNotifier(chat);
      await notify({
        ...buildFixtureNotification('running'),
        blocks: [{ kind: 'lines', lines: Array(1000).fill([createTextSpan('✅'.repeat(40))]) }],
      });

      expect(Buffer.byteLength(sent[0]?.body ?? '')).toBeLessThan(21_000);
      expect(sent[0]?.body).toMatch(/✅.*See the job summary/);
    },
  );
});

test('escapes mentions, links and HTML in Slack, Teams and Grafana notifications', async () => {
  const hostileNotification = buildFixtureNotification(
    buildHostileTextFixture(
      '<!channel> <at>x</at> [l](https://evil.invalid) `**` {{DATE(1)}} <img src=x>\n\n</details>',
    ),
  );
  const [inSlack, inTeams, inGrafana] = [
    openTestNotifier(slackBotTarget),
    openTestNotifier(teamsTarget),
    openTestNotifier(grafanaTarget),
  ];
  for (const { notify } of [inSlack, inTeams, inGrafana]) await notify(hostileNotification);

  expect(JSON.parse(inSlack.sent[0]?.body ?? '').text).toMatch(/^[^<]*&lt;!channel[^<]*$/);
  expect(inSlack.sent[0]?.body).not.toMatch(/mrkdwn|broadcast|"url":"https:..evil/);
  expect(inTeams.sent[0]?.body).not.toMatch(/"TextBlock"|<at>|\{\{|"url":"https:..evil/);
  for (const { body } of inGrafana.sent) expect(JSON.parse(body).text).not.toMatch(/<(?!\/?a[ >])/);
});

test('still sends later CloudEvents after one is rejected', async () => {
  const { notify, sent, answers } = openTestNotifier(cloudEventsTarget);
  answers.push(422);
  await notify('rolled-back-counted');

  expect(JSON.parse(sent.at(-1)?.body ?? '')).toMatchObject({
    id: 'r-812-1-rolled-back',
    source: '/canary-rollout/shop/checkout',
    type: 'io.github.canary-rollout.rolled-back',
    data: { needsAttention: true, rollout: { reasonCode: 'metric-failed', weight: 0 } },
  });
});

test.each([
  ['https://g.invalid/', grafanaTarget, 'https://g.invalid/api/annotations'],
  ['https://g.invalid/sub/d/abc/shop?orgId=1', grafanaTarget, 'https://g.invalid/sub/api/annotations'],
  ['https://g.invalid/?orgId=1', grafanaTarget, 'https://g.invalid/api/annotations'],
  ['http://dashboards', grafanaTarget, 'http://dashboards/api/annotations'],
  ['https://p.invalid/v2/enqueue', pagerDutyTarget, 'https://p.invalid/v2/change/enqueue'],
])('builds the API endpoint from the notification URL %s', async (url, target, expectedUrl) => {
  const { notify, sent } = openTestNotifier(target, {
    values: { ...NOTIFIER_INPUT_VALUES, [`${target.name}-url`]: url },
  });
  await notify('preparing');

  expect(sent[0]?.url).toBe(expectedUrl);
});

test('examples/dashboards matches what `npm run docs` generates from the presets', () => {
  const files = readdirSync('examples/dashboards').map((name) => `examples/dashboards/${name}`);

  expect(new Map(files.map((path) => [path, readFileSync(path, 'utf8')]))).toEqual(new Map(GENERATED_DASHBOARDS));
});
