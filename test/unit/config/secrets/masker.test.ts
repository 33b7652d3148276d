import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { createSecretMasker, type SecretMasker } from '../../../../src/config/secrets/masker.ts';
import { parseHelmCommand } from '../../../../src/releases/whole-release/helm/command.ts';

const buildSecret = (data: Record<string, string>) => ({
  apiVersion: 'v1',
  kind: 'Secret',
  metadata: { name: 'db' },
  stringData: data,
});

const addHelmCommand = (secrets: SecretMasker, line: string, environment: Record<string, string> = {}): void => {
  const command = parseHelmCommand(line, environment);
  if (!command.ok) throw new Error(JSON.stringify(command.problem));
  secrets.addCommand(command.value);
};

const SECRET_SOURCES: Record<string, (secrets: SecretMasker, value: string) => void> = {
  'a variable': (secrets, VALUE) => addHelmCommand(secrets, 'upgrade shop . --description "$VALUE"', { VALUE }),
  '--set': (secrets, value) => addHelmCommand(secrets, `upgrade shop . --set 'a.b=${value}'`),
  'a values file': (secrets, value) => secrets.addValues({ list: [{ anything: value }] }),
  'a file in a Secret': (secrets, value) => secrets.addObjects([buildSecret({ env: `A=1\nDB_PASS=${value}\n` })]),
  'a Secret': (secrets, value) => secrets.addObjects([buildSecret({ anything: value })]),
};

test.each([
  ['DB_USER=shop\nDB_PASSWORD=plum-otter-lantern\n', 'plum-otter-lantern'],
  ['spring:\n  datasource:\n    username: shop\n    password: "Gr@pe!Fjord#Wombat"\n', 'Gr@pe!Fjord#Wombat'],
  ['{"user":"shop","apiKey":"plum otter lantern"}', 'plum otter lantern'],
  ['Server=db;User Id=shop;Password=plum-otter;Timeout=5', 'plum-otter'],
  ['db.user = shop\r\ndb.password = plum;otter lantern\r\n', 'plum;otter lantern'],
  ['{"Default":"Server=db;Password=plum-otter-lantern;"}', 'plum-otter-lantern'],
  ['url=jdbc:postgresql://db/x?user=shop&password=plum-otter&ssl=true', 'plum-otter'],
  ['PASSWORD_ADMIN=sunflower', 'sunflower'],
  ['DB_PASSWORD_RO=83920174655', '83920174655'],
  ['ENCRYPTION_KEY=blue.otter.canyon', 'blue.otter.canyon'],
  ['password: >-\n  plum otter\nuser: shop\n', 'plum otter'],
  ...['DB_PASSWORD_PROD', 'DB_PW', 'ENCRYPTION_KEY', 'SECRET_KEY_BASE'].map((key) => [
    `${key}=Plum-otter!`,
    'Plum-otter!',
  ]),
])('masks the password in a Secret that holds the file %j, but not the user', (file, password) => {
  const secrets = createSecretMasker();
  secrets.addObjects([buildSecret({ config: file })]);

  expect(secrets.hide(`flyway -u shop -p ${password} failed`)).toBe('flyway -u shop -p *** failed');
});

test("leaves the other settings and the comments of a Secret's file visible", () => {
  const secrets = createSecretMasker();
  const file = '# password: must be long\nKEYCLOAK_URL=https://sso.example\nTOKEN_STORE=redis\nTOKEN_LIMIT=1000\n';
  secrets.addObjects([buildSecret({ config: file })]);

  const message = 'redis must not get 1000 requests from https://sso.example';
  expect(secrets.hide(message)).toBe(message);
});

describe('a password-like value', () => {
  const anyPassword = fc.stringMatching(/^[a-z]{3,8}\d{1,3}[A-Za-z]{2,8}[!#%*+./@^_~-]{0,2}[A-Za-z0-9]{0,12}$/);
  const quotings = [
    (value: string) => `can't iterate over ${value}`,
    (value: string) => `'${value}' does not match`,
    JSON.stringify,
  ];

  test.each(Object.keys(SECRET_SOURCES))(
    'masks a password-like value from %s, however an error quotes it',
    async (source) => {
      await fc.assert(
        fc.property(anyPassword, fc.constantFrom(...quotings), (value, quote) => {
          const secrets = createSecretMasker();
          SECRET_SOURCES[source]?.(secrets, value);

          expect(secrets.hide(quote(value))).toBe(quote('***'));
        }),
      );
    },
  );
});

describe('a password that was changed before it reached an exit', () => {
  const password = 'tusk&"ivory" \\walrus';
  const hide = (text: string, value = password): string => {
    const secrets = createSecretMasker();
    secrets.addObjects([buildSecret({ anything: value })]);
    return secrets.hide(text);
  };

  test.each([
    ['JSON', 'tusk&\\"ivory\\" \\\\walrus'],
    ['JSON twice', JSON.stringify(JSON.stringify(password).slice(1, -1)).slice(1, -1)],
    ["Go's JSON", 'tusk\\u0026\\"ivory\\" \\\\walrus'],
    ['a URL', encodeURIComponent(password)],
    ['base64', btoa(password)],
  ])('is hidden if it was escaped for %s', (_, escaped) => expect(hide(`got ${escaped}.`)).toBe('got ***.'));

  test('is hidden if its lines were joined', () => expect(hide('got tusk ivory', 'tusk\n  ivory\n')).toBe('got ***'));

  test('is hidden wherever a message was cut, except for its first three characters', () => {
    for (let length = 4; length < password.length; length += 1)
      expect(hide(`pod (got ${password.slice(0, length)}…), retrying`)).toBe('pod (got ***…), retrying');
  });

  test('is hidden if a log starts in the middle of it', () =>
    expect(hide('9up4Kx2pw@db refused', 'Zq7made9up4Kx2pw')).toBe('***@db refused'));
});

test('masks only the text fields of an outcome, and is idempotent', () => {
  const secrets = createSecretMasker();
  secrets.addObjects([buildSecret({ password: 'walrus' })]);
  const build = (text: string) => ({
    rollout: {
      phase: 'walrus',
      plan: { target: { template: { metadata: { annotations: { text: 'walrus' } } } } },
      reason: { code: 'walrus', text },
      warnings: [`got ${text}`],
    },
    pods: [{ pod: 'walrus', logLines: [text] }],
  });

  expect(secrets.hide(build('walrus'))).toEqual(build('***'));
  expect(secrets.hide(build('***'))).toEqual(build('***'));
});

test.each([
  'Release promoted: Canary at 100% is ready=true',
  'pod web-ready-7d9f is unready [canary-not-ready]',
  'GET http://shop.example.com:8080/healthz?page=2 with acme/web:8080',
  'See https://github.com/acme/web/actions/runs/1234567890',
  'docker-pullable://checkout@sha256:4bf92f3577b34da6 has label topology.kubernetes.io/zone',
  'Deployment shop/token: pod token-7d9f4c-abcde: the credentials: Unauthorized',
])('leaves %j as it is, whatever common values the release has', (text) => {
  const secrets = createSecretMasker();
  addHelmCommand(secrets, 'upgrade token . --set host=shop.example.com,path=/healthz,run=$RUN', { RUN: '1234567890' });
  secrets.addValues({ maxSurge: '100%', spread: 'topology.kubernetes.io/zone', tier: 'web-ready' });
  secrets.addObjects([buildSecret({ key1: 'true', key2: '8080', key3: 'promoted', hash: 'sha256' })]);

  expect(secrets.hide(text)).toBe(text);
});

test('masks the credentials that it recognises in a message, without knowing their values', () => {
  expect(createSecretMasker().hide('dial postgres://shop:walrus@db/shop with token=abc12345: Bearer abcd1234')).toBe(
    'dial postgres://***@db/shop with token=*** Bearer ***',
  );
});

test('hides a name-like value of a values file only in the error of a tool', () => {
  const secrets = createSecretMasker();
  secrets.addValues({ pool: 'high-memory', licence: 'tusk&ivory' });

  expect(secrets.hide('high-memory, tusk&ivory')).toBe('high-memory, ***');
  expect(secrets.hideInToolError('high-memory, tusk&ivory')).toBe('***, ***');
});

test('masks a plain word if its key names a credential, but only as a whole word', () => {
  const secrets = createSecretMasker();
  secrets.addValues({ password: 'admin', logLevel: 'error', env: [{ name: 'API_TOKEN', value: 'walrus' }] });

  expect(secrets.hideInToolError('error: the administrator gave "admin" and walrus')).toBe(
    'error: the administrator gave "***" and ***',
  );
});

test('does not mask object names, images or ordinary settings', () => {
  const secrets = createSecretMasker();
  const containers = [{ name: 'app', image: 'ghcr.io/acme/chatwoot:3f9a1c7e5b2d' }];
  addHelmCommand(secrets, 'upgrade chatwoot . --set image.tag=$SHA,pullPolicy=IfNotPresent,mountToken=true', {
    SHA: '3f9a1c7e5b2d',
  });
  secrets.addObjects([
    buildSecret({ POSTGRES_PASSWORD: 'chatwoot', RAILS_ENV: 'production', PORT: '5432' }),
    {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata: { name: 'chatwoot-web' },
      spec: { template: { spec: { containers } } },
    },
  ]);
  const text = 'chatwoot4/chatwoot-web: IfNotPresent ghcr.io/acme/chatwoot:3f9a1c7e5b2d in production on 5432 is true';

  expect(secrets.hideInToolError(text)).toBe(text);
});

test("masks the credentials and query string of any URL in a tool's error", () => {
  expect(createSecretMasker().hideInToolError('Get "https://ci:walrus@charts.example/a.tgz?sig=walrus": refused')).toBe(
    'Get "https://***@charts.example/a.tgz?***": refused',
  );
});

test("masks a connection string's password in pod logs, but not the chart's other values", () => {
  const secrets = createSecretMasker();
  secrets.addValues({ host: 'db.shop.svc' });
  secrets.addObjects([buildSecret({ DATABASE_URL: 'postgres://shop:tuesday-walrus@db.shop.svc/shop' })]);

  expect(secrets.hide('login with tuesday-walrus at db.shop.svc failed')).toBe('login with *** at db.shop.svc failed');
});

test("leaves the plain settings in a Secret's file visible, even if their keys resemble a credential's", () => {
  const secrets = createSecretMasker();
  const config = 'ROUTING_KEY=error\ncache_key: requests\nPASSWORD_RESET_TTL=3600\nPASSWORD_RESET_URL=/checkout/reset';
  secrets.addObjects([buildSecret({ config })]);

  const text = 'error rate on /checkout/reset: 12 of 3600 requests';
  expect(secrets.hide(text)).toBe(text);
});
