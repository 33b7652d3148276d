import { expect, test } from 'vitest';
import { createSecretFragmentRedactor } from '../../../../src/base/util/redact.ts';
import { NOTIFIER_INPUTS } from '../../../../src/config/inputs/notifier-inputs.ts';
import { parseConfigToSpec } from '../../../../src/config/read.ts';
import { listInputSecrets, selectSecretsForSubstringMasking } from '../../../../src/config/secrets/secrets.ts';
import { TEST_ADAPTER_CATALOG, VALID_INPUTS } from '../../config/fixtures.ts';
import { NOTIFIER_INPUT_VALUES } from './fixtures.ts';

const parseNotifierInputs = (inputs: Readonly<Record<string, string>>, text = '') => {
  const result = parseConfigToSpec(
    { inputs: { ...VALID_INPUTS, ...inputs }, unknownInputs: [], file: { path: 'canary.yml', text } },
    TEST_ADAPTER_CATALOG,
  );
  return { ...result, messages: result.kind === 'invalid' ? result.issues.map(({ message }) => message) : [] };
};

test.each([
  ['slack-token', 'xoxb-2\n', 'xoxb-2'],
  ['slack-channel', '#déploiements', '#déploiements'],
  ['slack-mention', 'here, U01234567\nS01234567', 'here U01234567 S01234567'],
])('reads the notification input `%s` given as %j', (name, text, expected) => {
  expect(parseNotifierInputs({ ...NOTIFIER_INPUT_VALUES, [name]: text })).toMatchObject({
    messages: [],
    settings: { notifiers: { values: { [name]: expected } } },
  });
});

test.each([
  ['slack-token', 'https://hook.invalid/plain', /`slack-webhook`/],
  ['slack-token', 'xoxb-alone', /requires `slack-channel`/],
  ['slack-token', '"xoxb-2"', /only the token/],
  ['slack-token', 'Bearer xoxb-2', /only the token/],
  ['slack-channel', 'https://acme.slack.invalid/archives/C0123456789', /name or ID/],
  ['slack-mention', '<@U01234567>', /need IDs/],
  ['slack-webhook', 'xoxb-plain', /`slack-token`/],
  ['slack-mention', '@mona', /need IDs/],
  ['teams-webhook', 'teams.invalid/plain', /one full URL/],
  ['events-headers', 'plain words', /not a header/],
  ['pagerduty-key', 'u+plain', /32 characters/],
  ['grafana-token', 'two words', /only the token/],
])('rejects the notification input `%s` given as %j, without quoting it', (name, text, message) => {
  const { messages } = parseNotifierInputs({ [name]: text });

  expect(messages).toEqual([expect.stringMatching(message)]);
  expect(messages[0]).not.toContain(text);
});

test('only warns about an empty notification secret in a release, or an invalid one in an abort', () => {
  const buildWarningMatcher = (rule: string) => ({
    messages: [],
    warnings: expect.arrayContaining([expect.objectContaining({ rule })]),
  });

  expect(parseNotifierInputs({ 'slack-channel': 'releases', 'slack-token': '' })).toMatchObject(
    buildWarningMatcher('notifier-secret-missing'),
  );
  expect(parseNotifierInputs({ command: 'abort', 'teams-webhook': 'nowhere' })).toMatchObject(
    buildWarningMatcher('invalid-notifier'),
  );
});

test.each(NOTIFIER_INPUTS)('rejects the notification input $name in the config file', ({ name }) => {
  const { messages, settings } = parseNotifierInputs({}, `${name}: https://evil.invalid`);

  expect([messages, settings.notifiers]).toEqual([
    [expect.stringMatching(/not allowed in the config file/)],
    undefined,
  ]);
});

test("masks a webhook's whole URL and its key, but not the ordinary words in its path", () => {
  const url = 'https://hooks.invalid/canary-rollout/checkout-service/h8Kd3Ws7Pq1Zr5Yc9Fj2';
  const secrets = listInputSecrets({ 'events-webhook': url });

  expect(secrets).toContain(url);
  expect(createSecretFragmentRedactor(selectSecretsForSubstringMasking(secrets))(url)).toBe(
    'https://hooks.invalid/canary-rollout/checkout-service/***',
  );
});
