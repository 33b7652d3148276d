import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { parseHelmCommand } from '../../../src/whole-release/helm/command.ts';
import { createSecretMasker, type SecretMasker } from '../../../src/whole-release/secrets.ts';

const secretWith = (data: Record<string, string>) => ({
  apiVersion: 'v1',
  kind: 'Secret',
  metadata: { name: 'db' },
  stringData: data,
});

const addLine = (secrets: SecretMasker, line: string, environment: Record<string, string> = {}): void => {
  const command = parseHelmCommand(line, environment);
  if (!command.ok) throw new Error(JSON.stringify(command.problem));
  secrets.addCommand(command.value);
};

const SOURCES: Record<string, (secrets: SecretMasker, value: string) => void> = {
  'a variable': (secrets, VALUE) => addLine(secrets, 'upgrade shop . --description "$VALUE"', { VALUE }),
  '--set': (secrets, value) => addLine(secrets, `upgrade shop . --set 'a.b=${value}'`),
  'a values file': (secrets, value) => secrets.addValues({ list: [{ anything: value }] }),
  'a Secret': (secrets, value) => secrets.addObjects([secretWith({ anything: value })]),
};

describe('a value with letters and digits', () => {
  const password = fc.stringMatching(/^[a-z]{3,8}\d{1,3}[A-Za-z]{2,8}[!#%*+./@^_~-]{0,2}[A-Za-z0-9]{0,12}$/);
  const quotings = [
    (value: string) => `can't iterate over ${value}`,
    (value: string) => `'${value}' does not match`,
    JSON.stringify,
  ];

  test.each(Object.keys(SOURCES))('from %s is hidden in every error', (source) => {
    fc.assert(
      fc.property(password, fc.constantFrom(...quotings), (value, quote) => {
        const secrets = createSecretMasker();
        SOURCES[source]?.(secrets, value);

        expect(secrets.hideValues(quote(value))).toBe(quote('***'));
      }),
    );
  });
});

test('a plain word is hidden if its key names a credential, and only where it stands alone', () => {
  const secrets = createSecretMasker();
  secrets.addValues({ password: 'admin', logLevel: 'error', env: [{ name: 'API_TOKEN', value: 'walrus' }] });

  expect(secrets.hideInToolError('error: the administrator gave "admin" and walrus')).toBe(
    'error: the administrator gave "***" and ***',
  );
});

test('names, images and ordinary settings stay readable', () => {
  const secrets = createSecretMasker();
  const containers = [{ name: 'app', image: 'ghcr.io/acme/chatwoot:3f9a1c7e5b2d' }];
  addLine(secrets, 'upgrade chatwoot . --set image.tag=$SHA,pullPolicy=IfNotPresent,mountToken=true', {
    SHA: '3f9a1c7e5b2d',
  });
  secrets.addObjects([
    secretWith({ POSTGRES_PASSWORD: 'chatwoot', RAILS_ENV: 'production', PORT: '5432' }),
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

test('the credentials and the query of a URL are hidden, whoever wrote them', () => {
  expect(createSecretMasker().hideInToolError('Get "https://ci:walrus@charts.example/a.tgz?sig=walrus": refused')).toBe(
    'Get "https://***@charts.example/a.tgz?***": refused',
  );
});

test("a pod's log loses the password of a connection string, and keeps the chart's other values", () => {
  const secrets = createSecretMasker();
  secrets.addValues({ host: 'db.shop.svc' });
  secrets.addObjects([secretWith({ DATABASE_URL: 'postgres://shop:tuesday-walrus@db.shop.svc/shop' })]);

  expect(secrets.hideCredentials('login with tuesday-walrus at db.shop.svc failed')).toBe(
    'login with *** at db.shop.svc failed',
  );
});
