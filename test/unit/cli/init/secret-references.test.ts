import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import { buildInitConfigFile, buildInitWorkflowFile, type InitInputValues } from '../../../../src/cli/init/files.ts';
import { replaceSecretsWithReferences } from '../../../../src/cli/init/secret-references.ts';
import { splitShellWords } from '../../../../src/whole-release/helm/words.ts';

interface Step {
  readonly env?: InitInputValues;
  readonly with: InitInputValues;
}

const write = (flags: InitInputValues) => {
  const referenced = replaceSecretsWithReferences({ deployment: 'web', ...flags });
  if (!referenced.ok) throw new Error(referenced.problem);
  const { values, references } = referenced.value;
  const workflow = buildInitWorkflowFile(values, { action: 'acme/canary-rollout@v1', branch: 'main', references }).text;
  const config = buildInitConfigFile(values).text;
  const step: Step = parse(workflow).jobs.release.steps[1];
  return { text: `${workflow}${config}${JSON.stringify(references)}`, config: parse(config), step, values, references };
};

/** Evaluates the references as the runner does, with the same value for every secret. */
const resolve = (text: string, secret: string): string => text.replace(/\$\{\{ secrets\.\w+ \}\}/g, () => secret);

const secretOf = (characters: string): fc.Arbitrary<string> => {
  const part = fc.string({ unit: fc.constantFrom(...characters), maxLength: 8 });
  return fc.tuple(part, part).map(([before, after]) => `${before}Zq${after}z`);
};

const NAMES = fc.constantFrom('api_key', 'apiKey', 'token', 'access_token', 'password', 'key', 'sig', 'client-secret');

describe('a credential in a flag is in no file, and the workflow restores the flag from the secret', () => {
  const PLACES: readonly (readonly [input: string, build: (name: string, secret: string) => string])[] = [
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

  test('as a named value', () =>
    fc.assert(
      fc.property(fc.constantFrom(...PLACES), NAMES, secretOf('abAB019%-_.~+=/!*$'), ([input, build], name, secret) => {
        const { text, config, step } = write({ [input]: build(name, secret) });

        expect(text).not.toContain('Zq');
        expect(config).not.toHaveProperty(input);
        expect(resolve(step.with[input] ?? '', secret)).toBe(build(name, secret));
      }),
      { numRuns: 500 },
    ));

  test('as the user and password of a URL', () => {
    const inputs = fc.constantFrom('prometheus', 'store-url', 'load-url', 'grafana-url', 'slack-url');
    fc.assert(
      fc.property(inputs, fc.constantFrom('', 'reader:'), secretOf("ab01%@:!$&+,;='/"), (input, user, password) => {
        const url = `https://${user}${password}@host.example:9090/base`;
        const { text, step } = write({ [input]: url });

        expect(text).not.toContain('Zq');
        expect(resolve(step.with[input] ?? '', `${user}${password}`)).toBe(url);
      }),
    );
  });

  const QUOTINGS: readonly ((word: string) => string)[] = [
    (word) => `'${word.replaceAll("'", "'\\''")}'`,
    (word) => `"${word.replace(/[$`"\\]/g, '\\$&')}"`,
    (word) => word.replace(/[^\w=.,:/@-]/g, '\\$&'),
  ];
  const HELM_PLACES: readonly ((secret: string) => readonly string[])[] = [
    (secret) => ['--password', secret],
    (secret) => [`--password=${secret}`],
    (secret) => ['--set', `db.password=${secret}`],
    (secret) => [`--set=replicas=2,auth.adminToken=${secret},note=it's "$5"`],
    (secret) => ['--set-string', `env.STRIPE_API_KEY=${secret}`],
    (secret) => ['--set-literal', `secrets.stripe=${secret}`],
    (secret) => ['--set-json', `db.rootPassword=${secret}`],
  ];

  test('in a Helm line, however it is quoted', () => {
    const parts = [
      fc.constantFrom(...HELM_PLACES),
      fc.constantFrom(...QUOTINGS),
      secretOf('ab01 \'"$`&|;#=*{'),
    ] as const;
    fc.assert(
      fc.property(...parts, (place, quote, secret) => {
        const line = `upgrade web ./chart --set image.tag=$SHA ${place(secret).map(quote).join(' ')} --wait`;
        const { text, step } = write({ helm: line });
        const variables = Object.entries(step.env ?? {}).map(([name, value]) => [name, resolve(value, secret)]);

        expect(text).not.toContain('Zq');
        expect(
          splitShellWords(step.with['helm'] ?? '', { SHA: 'abc', ...Object.fromEntries(variables) }),
        ).toMatchObject({
          value: {
            words: ['upgrade', 'web', './chart', '--set', 'image.tag=abc', ...place(secret), '--wait'],
            unset: [],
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
])('`%s` becomes the secret %s', (words, name) => {
  const { text, references } = write({ helm: `upgrade web ./chart ${words}` });

  expect(text).not.toContain('Zq');
  expect(references).toMatchObject([{ name }]);
});

test('two credentials of one name get a secret each', () => {
  const { references } = write({ load: '[/a?token=one, /b?token=two]' });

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
])('%j has no credential, and is written as it is', (flags) => {
  expect(write(flags)).toMatchObject({ values: flags, references: [] });
});

test('a private key among the certificates is refused', () => {
  const key = '-----BEGIN PRIVATE KEY-----\nZq7madeUp41xVk9w\n-----END PRIVATE KEY-----';

  expect(replaceSecretsWithReferences({ 'prometheus-ca': key })).toEqual({
    ok: false,
    problem: expect.not.stringContaining('Zq'),
  });
});
