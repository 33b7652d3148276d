import { readdirSync, readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { DASHBOARDS } from '../../../scripts/dashboards.ts';
import { toPlainTextLine } from '../../../src/model/notification.ts';
import { cloudEventsTarget } from '../../../src/notifiers/events.ts';
import { grafanaTarget } from '../../../src/notifiers/grafana.ts';
import { NOTIFICATION_TARGETS } from '../../../src/notifiers/index.ts';
import { pagerDutyTarget } from '../../../src/notifiers/pagerduty.ts';
import { slackBotTarget } from '../../../src/notifiers/slack.ts';
import { teamsTarget } from '../../../src/notifiers/teams.ts';
import { buildReportHeadline } from '../../../src/report/headline.ts';
import { inlineTextToPlain } from '../../../src/report/inline.ts';
import { createTextSpan } from '../../../src/report/notification/blocks.ts';
import { buildReleaseNotification } from '../../../src/report/notification/notification.ts';
import { hostileStory } from '../../fakes/stories.ts';
import { ALL_STORIES, notification, opened, RUN, VALUES } from './world.ts';

const TOLD = Object.values(ALL_STORIES).filter(
  ({ situation, now }) => buildReleaseNotification(situation, RUN, now) !== null,
);

describe('a bulletin', () => {
  test('has the first line of the pull request, no markup, and no line of a pod', () => {
    for (const story of TOLD) {
      const made = notification(story);

      expect(toPlainTextLine(made.headline)).toBe(inlineTextToPlain(buildReportHeadline(story.situation, story.now)));
      expect(JSON.stringify(made.blocks)).not.toMatch(
        /\*\*|&#\d|&nbsp|<\/?(?:sub|details|code|br)|\]\(http|Analysis details/,
      );
      for (const line of story.pods?.flatMap(({ lines }) => lines) ?? [])
        expect(JSON.stringify(made)).not.toContain(line);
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
  ])('of "%s" calls people: %s', (name, calls) => {
    expect(notification(name).moments.some((event) => event.calls)).toBe(calls);
  });
});

describe.each(NOTIFICATION_TARGETS)('the receiver $name', (receiver) => {
  test('is off until it is asked for', () => {
    expect(receiver.open({ values: {}, headers: {}, environment: {}, warn: () => undefined })).toBeNull();
  });

  test('tells of every end, and keeps no secret in its memos', async () => {
    for (const story of TOLD.filter((one) => !['running', 'paused'].includes(notification(one).facts.status))) {
      const { notify, sent, memos, warnings } = opened(receiver);
      await notify(notification(story));

      expect([sent.length > 0, warnings]).toEqual([true, []]);
      for (const value of Object.values(VALUES)) expect(JSON.stringify([...memos])).not.toContain(value);
    }
  });

  test('sends again what met passing trouble', async () => {
    const { notify, sent, answers } = opened(receiver);
    answers.push(503);
    await expect(notify('promoted')).rejects.toMatchObject({ trouble: 'passing' });
    await notify('promoted');

    expect(sent[1]?.body).toBe(sent[0]?.body);
  });
});

const methods = (sent: readonly { url: string }[]): string => sent.map(({ url }) => url.split('.').at(-1)).join(' ');

describe('the message in a chat', () => {
  test('that somebody deleted comes back for the end, not for a step', async () => {
    const { notify, sent, answers } = opened(slackBotTarget);
    await notify('preparing');
    answers.push('{"ok":false,"error":"message_not_found"}');
    for (const story of ['first-numbers', 'running', 'promoted']) await notify(story);

    expect(methods(sent)).toBe('postMessage update postMessage');
  });

  test('is not the one that an edited state names', async () => {
    const first = opened(slackBotTarget);
    await first.notify('preparing');
    first.memos.set('message', first.memos.get('message')?.replace('C1', 'C2') ?? '');
    const { notify, sent } = opened(slackBotTarget, {}, first.memos);
    await notify('rolled-back-counted');

    expect(sent.map(({ body }) => JSON.parse(body).channel)).toEqual(['releases']);
  });

  test('gets its reply although it cannot be edited', async () => {
    const { notify, sent, answers } = opened(slackBotTarget);
    await notify('preparing');
    answers.push(500);
    await expect(notify('halted-promoting')).rejects.toThrow('500');
    await notify('halted-promoting');

    expect(methods(sent)).toBe('postMessage update postMessage update');
  });

  test('is posted twice at most where no answer comes', async () => {
    const { notify, sent, answers, warnings } = opened(slackBotTarget);
    answers.push(null, null, null);
    for (let tries = 0; tries < 4; tries += 1) await notify('running').catch(() => undefined);

    expect([sent.length, warnings]).toEqual([2, ['no response within 15s']]);
  });

  test.each([
    ['{"ok":false,"error":"not_in_channel"}', /Invite the app/],
    ['{"ok":false,"error":"missing_scope"}', /chat:write/],
    ['{"ok":false,"error":"xoxb-1 is wrong"}', /^the response is not from the Slack API/],
    [302, /Redirects are not followed/],
  ])('that is refused with %s says what to do', async (answer, next) => {
    const { notify, answers, warnings } = opened(slackBotTarget);
    answers.push(answer);
    await notify('running');

    expect(warnings).toEqual([expect.stringMatching(next)]);
  });

  test.each([slackBotTarget, teamsTarget])(
    'of a thousand steps fits into $title, and says where the rest is',
    async (chat) => {
      const { notify, sent } = opened(chat);
      await notify({
        ...notification('running'),
        blocks: [{ kind: 'lines', lines: Array(1000).fill([createTextSpan('✅'.repeat(40))]) }],
      });

      expect(Buffer.byteLength(sent[0]?.body ?? '')).toBeLessThan(21_000);
      expect(sent[0]?.body).toMatch(/✅.*See the job summary/);
    },
  );
});

test('hostile text mentions nobody, links nowhere and is no HTML', async () => {
  const news = notification(
    hostileStory('<!channel> <at>x</at> [l](https://evil.invalid) `**` {{DATE(1)}} <img src=x>\n\n</details>'),
  );
  const [inSlack, inTeams, inGrafana] = [opened(slackBotTarget), opened(teamsTarget), opened(grafanaTarget)];
  for (const { notify } of [inSlack, inTeams, inGrafana]) await notify(news);

  expect(JSON.parse(inSlack.sent[0]?.body ?? '').text).toMatch(/^[^<]*&lt;!channel[^<]*$/);
  expect(inSlack.sent[0]?.body).not.toMatch(/mrkdwn|broadcast|"url":"https:..evil/);
  expect(inTeams.sent[0]?.body).not.toMatch(/"TextBlock"|<at>|\{\{|"url":"https:..evil/);
  for (const { body } of inGrafana.sent) expect(JSON.parse(body).text).not.toMatch(/<(?!\/?a[ >])/);
});

test('an event that is refused keeps none after it from being sent', async () => {
  const { notify, sent, answers } = opened(cloudEventsTarget);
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
])('the address %s is taken as it was meant', async (url, receiver, meant) => {
  const { notify, sent } = opened(receiver, { values: { ...VALUES, [`${receiver.name}-url`]: url } });
  await notify('preparing');

  expect(sent[0]?.url).toBe(meant);
});

test('the dashboards are those of the presets: `npm run docs`', () => {
  const files = readdirSync('examples/dashboards').map((name) => `examples/dashboards/${name}`);

  expect(new Map(files.map((path) => [path, readFileSync(path, 'utf8')]))).toEqual(new Map(DASHBOARDS));
});
