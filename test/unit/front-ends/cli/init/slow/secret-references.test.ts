import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import {
  buildInitConfigFile,
  buildInitWorkflowFile,
  type InitInputValues,
} from '../../../../../../src/front-ends/cli/init/files.ts';
import { replaceSecretsWithReferences } from '../../../../../../src/front-ends/cli/init/secret-references.ts';
import { splitShellWords } from '../../../../../../src/releases/whole-release/helm/words.ts';

interface WorkflowStep {
  readonly env?: InitInputValues;
  readonly with: InitInputValues;
}

const generateInitFiles = (flags: InitInputValues) => {
  const result = replaceSecretsWithReferences({ deployment: 'web', ...flags });
  if (!result.ok) throw new Error(result.problem);
  const { values, references } = result.value;
  const workflow = buildInitWorkflowFile(values, {
    actionRef: 'acme/canary-rollout@v1',
    branch: 'main',
    secretReferences: references,
  }).text;
  const config = buildInitConfigFile(values).text;
  const step: WorkflowStep = parse(workflow).jobs.release.steps[1];
  return { text: `${workflow}${config}${JSON.stringify(references)}`, config: parse(config), step, values, references };
};

/** Evaluates `${{ secrets.NAME }}` references as the runner does, with the same value for every secret. */
const resolveSecretReferences = (text: string, secret: string): string =>
  text.replace(/\$\{\{ secrets\.\w+ \}\}/g, () => secret);

const createSecretArbitrary = (characters: string): fc.Arbitrary<string> => {
  const part = fc.string({ unit: fc.constantFrom(...characters), maxLength: 8 });
  return fc.tuple(part, part).map(([before, after]) => `${before}Zq${after}z`);
};

const CREDENTIAL_NAMES = fc.constantFrom(
  'api_key',
  'apiKey',
  'token',
  'access_token',
  'password',
  'key',
  'sig',
  'client-secret',
);

describe('credentials in the flags of `init`', () => {
  const CREDENTIAL_LOCATIONS: readonly (readonly [input: string, build: (name: string, secret: string) => string])[] = [
    ['prometheus', (name, secret) => `https://prometheus.example/?${name}=${secret}`],
    ['store-url', (name, secret) => `https://store.example/api?db=shop&${name}=${secret}&x=1`],
    ['scrape', (name, secret) => `8080/metrics?${name}=${secret}`],
    ['load', (name, secret) => `/a?${name}=${secret}`],
    ['load', (name, secret) => `[{ path: /a?${name}=${secret}, rate: 2 }, { path: /b?${name}=${secret}}]`],
    ['load', (name, secret) => `{ path: /login, method: POST, body: '{"user":"a","${name}":"${secret}"}' }`],
    ['load', (name, secret) => `{ path: /login, method: POST, body: "{\\"${name}\\":\\"${secret}\\"}" }`],
    ['load', (name, secret) => `- path: /login\n  method: POST\n  body: ${name}=${secret}&user=a`],
    ['checks', (name, secret) => `- workflow: e2e.yml\n  inputs:\n    ${name}: ${secret}`],
    ['metrics', (name, secret) => `- name: orders\n  url: https://api.example/orders?${name}=${secret}\n  min: 1`],
  ];

  test('replaces a named credential, such as `api_key=`, with a secret reference that restores it', () =>
    fc.assert(
      fc.property(
        fc.constantFrom(...CREDENTIAL_LOCATIONS),
        CREDENTIAL_NAMES,
        createSecretArbitrary('abAB019%-_.~+=/!*$'),
        ([input, build], name, secret) => {
          const { text, config, step } = generateInitFiles({ [input]: build(name, secret) });

          expect(text).not.toContain('Zq');
          expect(config).not.toHaveProperty(input);
          expect(resolveSecretReferences(step.with[input] ?? '', secret)).toBe(build(name, secret));
        },
      ),
      { numRuns: 500 },
    ));

  test('replaces the user and password of a URL with a secret reference that restores them', async () => {
    const inputs = fc.constantFrom('prometheus', 'store-url', 'load-url', 'grafana-url', 'slack-url');
    await fc.assert(
      fc.property(
        inputs,
        fc.constantFrom('', 'reader:'),
        createSecretArbitrary("ab01%@:!$&+,;='/"),
        (input, user, password) => {
          const url = `https://${user}${password}@host.example:9090/base`;
          const { text, step } = generateInitFiles({ [input]: url });

          expect(text).not.toContain('Zq');
          expect(resolveSecretReferences(step.with[input] ?? '', `${user}${password}`)).toBe(url);
        },
      ),
    );
  });

  const SHELL_QUOTING_STYLES: readonly ((word: string) => string)[] = [
    (word) => `'${word.replaceAll("'", "'\\''")}'`,
    (word) => `"${word.replace(/[$`"\\]/g, '\\$&')}"`,
    (word) => word.replace(/[^\w=.,:/@-]/g, '\\$&'),
  ];
  const HELM_CREDENTIAL_ARGUMENTS: readonly ((secret: string) => readonly string[])[] = [
    (secret) => ['--password', secret],
    (secret) => [`--password=${secret}`],
    (secret) => ['--set', `db.password=${secret}`],
    (secret) => [`--set=replicas=2,auth.adminToken=${secret},note=it's "$5"`],
    (secret) => ['--set-string', `env.STRIPE_API_KEY=${secret}`],
    (secret) => ['--set-literal', `secrets.stripe=${secret}`],
    (secret) => ['--set-json', `db.rootPassword=${secret}`],
  ];

  test('replaces a credential in a Helm command with a secret reference, however it is quoted', async () => {
    const arbitraries = [
      fc.constantFrom(...HELM_CREDENTIAL_ARGUMENTS),
      fc.constantFrom(...SHELL_QUOTING_STYLES),
      createSecretArbitrary('ab01 \'"$`&|;#=*{'),
    ] as const;
    await fc.assert(
      fc.property(...arbitraries, (buildArguments, quote, secret) => {
        const line = `upgrade web ./chart --set image.tag=$SHA ${buildArguments(secret).map(quote).join(' ')} --wait`;
        const { text, step } = generateInitFiles({ helm: line });
        const variables = Object.entries(step.env ?? {}).map(([name, value]) => [
          name,
          resolveSecretReferences(value, secret),
        ]);

        expect(text).not.toContain('Zq');
        expect(
          splitShellWords(step.with['helm'] ?? '', { SHA: 'abc', ...Object.fromEntries(variables) }),
        ).toMatchObject({
          value: {
            words: ['upgrade', 'web', './chart', '--set', 'image.tag=abc', ...buildArguments(secret), '--wait'],
            unsetVariables: [],
          },
        });
      }),
      { numRuns: 500 },
    );
  });
});

test.each([
  ['--repo https://ci:Zq7@charts.example', 'CHART_CREDENTIALS'],
  ['--set db.url=postgres://app:Zq7@db:5432/shop', 'CHART_DB_URL_CREDENTIALS'],
  [`--set-json 'db={"host":"db","password":"Zq7"}'`, 'CHART_DB_PASSWORD'],
  ['--set db.password=Zq7\\\\,Zq8', 'CHART_DB_PASSWORD'],
  ['--set env[0].name=STRIPE,env[0].value=Zq7madeUp41xVk9w', 'CHART_ENV_0_VALUE'],
  [`--set db.password=\${PASSWORD:-Zq7}`, 'CHART_DB_PASSWORD'],
  [`\${CI:+--password Zq7} --wait`, 'CHART_PASSWORD'],
])('moves the credential in the Helm arguments `%s` to the secret %s', (words, name) => {
  const { text, references } = generateInitFiles({ helm: `upgrade web ./chart ${words}` });

  expect(text).not.toContain('Zq');
  expect(references).toMatchObject([{ name }]);
});

test('creates separate secrets for two credentials with the same name', () => {
  const { references } = generateInitFiles({ load: '[/a?token=one, /b?token=two]' });

  expect(references.map(({ name }) => name)).toEqual(['LOAD_TOKEN', 'LOAD_TOKEN_2']);
});

test.each<InitInputValues>([
  { helm: 'upgrade web oci://registry.example:5000/web@sha256:0123 --pass-credentials -f values.yaml' },
  { helm: 'upgrade web . --set auth.existingSecret=web,tls.secretName=web,auth.enabled=true,topologyKey=zone' },
  {
    helm: 'upgrade web . --set image.tag=f3a91c2b7d4e5f60718293a4,tolerations[0].key=spot,imagePullSecrets[0].name=hub',
  },
  { helm: `upgrade web . --set "db.password=$PASSWORD" --password \${TOKEN} --set-file tls.key=tls.pem` },
  { helm: `upgrade web . \${PASSWORD:+--set db.password=$PASSWORD} --set 'api.token=\${{ secrets.TOKEN }}'` },
  { helm: 'upgrade web . --set db.url=postgres://app:$PASSWORD@db/shop' },
  { load: '/search?keyword=shoes&sort_key=price&author=mona' },
  { metrics: '- name: errors\n  query: sum(rate(errors{token="expired", key=~"a|b"}[1m]))\n  max: 1' },
  { prometheus: 'service://monitoring/prometheus:9090', followers: 'app=token-service', image: 'auth=acme/auth:1' },
])('leaves flags without a credential unchanged: %j', (flags) => {
  expect(generateInitFiles(flags)).toMatchObject({ values: flags, references: [] });
});

test('rejects a private key in `prometheus-ca`, without quoting it', () => {
  const key = '-----BEGIN PRIVATE KEY-----\nZq7madeUp41xVk9w\n-----END PRIVATE KEY-----';

  expect(replaceSecretsWithReferences({ 'prometheus-ca': key })).toEqual({
    ok: false,
    problem: expect.not.stringContaining('Zq'),
  });
});

test.each([
  ['prometheus-headers', 'Authorization: Bearer made-up-token'],
  ['prometheus-login', 'aws'],
])('writes `prometheus` beside `%s` in the workflow, and not into the config file', (name, value) => {
  const { config, step } = generateInitFiles({ prometheus: 'https://metrics.example', [name]: value });

  expect(config).not.toHaveProperty('prometheus');
  expect(step.with).toMatchObject({ prometheus: 'https://metrics.example' });
});
