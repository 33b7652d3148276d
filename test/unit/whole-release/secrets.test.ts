import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { parseHelmCommand } from '../../../src/whole-release/helm/command.ts';
import { createSecretMasker, type SecretMasker } from '../../../src/whole-release/secrets.ts';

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
  'a Secret': (secrets, value) => secrets.addObjects([buildSecret({ anything: value })]),
};

describe('a password-like value', () => {
  const anyPassword = fc.stringMatching(/^[a-z]{3,8}\d{1,3}[A-Za-z]{2,8}[!#%*+./@^_~-]{0,2}[A-Za-z0-9]{0,12}$/);
  const quotings = [
    (value: string) => `can't iterate over ${value}`,
    (value: string) => `'${value}' does not match`,
    JSON.stringify,
  ];

  test.each(Object.keys(SECRET_SOURCES))(
    'masks a password-like value from %s, however an error quotes it',
    (source) => {
      fc.assert(
        fc.property(anyPassword, fc.constantFrom(...quotings), (value, quote) => {
          const secrets = createSecretMasker();
          SECRET_SOURCES[source]?.(secrets, value);

          expect(secrets.hideValues(quote(value))).toBe(quote('***'));
        }),
      );
    },
  );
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

  expect(secrets.hideCredentials('login with tuesday-walrus at db.shop.svc failed')).toBe(
    'login with *** at db.shop.svc failed',
  );
});
