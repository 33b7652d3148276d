import { expect, test } from 'vitest';
import { NOTIFIER_INPUTS } from '../../../src/config/inputs/notifier-inputs.ts';
import { parseConfigToSpec } from '../../../src/config/read.ts';
import { listInputSecrets, selectSecretsForSubstringMasking } from '../../../src/config/secrets/secrets.ts';
import { createSecretFragmentRedactor } from '../../../src/util/redact.ts';
import { CATALOGUE, GOOD_INPUTS } from '../config/fixtures.ts';
import { VALUES } from './world.ts';

const read = (inputs: Readonly<Record<string, string>>, text = '') => {
  const made = parseConfigToSpec(
    { inputs: { ...GOOD_INPUTS, ...inputs }, unknownInputs: [], file: { path: 'canary.yml', text } },
    CATALOGUE,
  );
  return { ...made, messages: 'issues' in made ? made.issues.map(({ message }) => message) : [] };
};

test.each([
  ['slack-token', '"Bearer xoxb-2"\n', 'xoxb-2'],
  ['slack-channel', 'https://acme.slack.invalid/archives/C0123456789', 'C0123456789'],
  ['slack-channel', '#déploiements', '#déploiements'],
  ['slack-mention', '@here, <@U01234567>\n<!subteam^S01234567>', 'here U01234567 S01234567'],
])('%s: %j is read as it was meant', (name, text, meant) => {
  expect(read({ ...VALUES, [name]: text })).toMatchObject({
    messages: [],
    settings: { receivers: { values: { [name]: meant } } },
  });
});

test.each([
  ['slack-token', 'https://hook.invalid/plain', /`slack-webhook`/],
  ['slack-token', 'xoxb-alone', /requires `slack-channel`/],
  ['slack-webhook', 'xoxb-plain', /`slack-token`/],
  ['slack-mention', '@mona', /need IDs/],
  ['teams-webhook', 'teams.invalid/plain', /one full URL/],
  ['events-headers', 'plain words', /not a header/],
  ['pagerduty-key', 'u+plain', /32 characters/],
  ['grafana-token', 'two words', /only the token/],
])('%s: %j is refused, and not quoted', (name, text, message) => {
  const { messages } = read({ [name]: text });

  expect(messages).toEqual([expect.stringMatching(message)]);
  expect(messages[0]).not.toContain(text);
});

test('a secret that is empty stops no release, and one that is wrong no abort', () => {
  const warned = (rule: string) => ({
    messages: [],
    warnings: expect.arrayContaining([expect.objectContaining({ rule })]),
  });

  expect(read({ 'slack-channel': 'releases', 'slack-token': '' })).toMatchObject(warned('notifier-secret-missing'));
  expect(read({ command: 'abort', 'teams-webhook': 'nowhere' })).toMatchObject(warned('invalid-notifier'));
});

test.each(NOTIFIER_INPUTS)('the config file cannot give $name', ({ name }) => {
  const { messages, settings } = read({}, `${name}: https://evil.invalid`);

  expect([messages, settings.receivers]).toEqual([
    [expect.stringMatching(/not allowed in the config file/)],
    undefined,
  ]);
});

test('of a webhook the whole and its key are masked, and not the words that reports have too', () => {
  const url = 'https://hooks.invalid/canary-rollout/checkout-service/h8Kd3Ws7Pq1Zr5Yc9Fj2';
  const secrets = listInputSecrets({ 'events-webhook': url });

  expect(secrets).toContain(url);
  expect(createSecretFragmentRedactor(selectSecretsForSubstringMasking(secrets))(url)).toBe(
    'https://hooks.invalid/canary-rollout/checkout-service/***',
  );
});
