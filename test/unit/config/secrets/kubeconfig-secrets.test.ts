import { describe, expect, test } from 'vitest';
import { listKubeconfigSecrets } from '../../../../src/config/secrets/kubeconfig-secrets.ts';
import { listInputSecrets, selectSecretsForSubstringMasking } from '../../../../src/config/secrets/secrets.ts';
import { createSecretFragmentRedactor } from '../../../../src/util/redact.ts';

const base64 = (text: string): string => Buffer.from(text).toString('base64');
const masked = (kubeconfig: string): readonly string[] => listInputSecrets({ kubeconfig });

const withUser = (user: string): string => `apiVersion: v1
kind: Config
clusters:
  - name: production
    cluster: { server: "https://cluster.example.com", proxy-url: "http://me:pr0xy-pass@proxy.example" }
users:
  - name: deployer
    user: ${user}
`;

describe('what is masked of a kubeconfig', () => {
  test.each<[string, string, readonly string[]]>([
    ['a token in the place of its file', '{ tokenFile: eyJhbGciOi.eyJzdWIi.c2ln }', ['eyJhbGciOi.eyJzdWIi.c2ln']],
    ['what user and password become', '{ username: u, password: p4ss }', ['p4ss', base64('u:p4ss')]],
    ['a password that is a number', '{ username: u, password: 12345678 }', ['12345678']],
    [
      'arguments of a plugin',
      '{ exec: { args: [--client-secret, s3cret-1, --token=s3cret-2] } }',
      ['s3cret-1', 's3cret-2'],
    ],
    ['variables of a plugin', '{ exec: { env: [{ name: AWS_ACCESS_KEY_ID, value: AKIAEXAMPLE }] } }', ['AKIAEXAMPLE']],
    ['settings of an auth provider', '{ auth-provider: { config: { my-setting: s3cret-3 } } }', ['s3cret-3']],
    ['the password of a proxy', '{}', ['pr0xy-pass', base64('me:pr0xy-pass')]],
  ])('%s', (_name, user, expected) => {
    const text = withUser(user);

    expect(masked(text)).toEqual(expect.arrayContaining([...expected]));
    expect(masked(base64(text))).toEqual(expect.arrayContaining([...expected]));
  });

  test('is nothing that reports are made of', () => {
    const user = `{ exec: { args: [--cluster, shop, --token-cache-dir, /home/runner/tokens], env: [{ name: AWS_PROFILE, value: default }, { name: X, value: "true" },
      { name: CLOUDSDK_CORE_PROJECT, value: acme-shop-1 }, { name: VAULT_AUTH_ROLE, value: checkout },
      { name: KEYCLOAK_REALM, value: orders }] },
      auth-provider: { config: { client-id: shown, idp-issuer-url: "https://login.example" } } }`;
    const secrets = masked(withUser(user));

    for (const harmless of [
      'default',
      'acme-shop-1',
      'checkout',
      'orders',
      '/home/runner/tokens',
      'true',
      'shop',
      'shown',
      'https://login.example',
      'kind: Config',
      'v1',
    ]) {
      expect(secrets).not.toContain(harmless);
    }
  });

  const text = withUser('{ token: Xk29fLq7Zw01mNb4 }').replaceAll('production', 'production-eu-west-1');
  const json = JSON.stringify({ clusters: [{ name: 'production-eu-west-1' }], users: [{ token: 'Xk29fLq7Zw01mNb4' }] });

  test.each<[string, string]>([
    ['as it is', text],
    ['in base64', base64(text)],
    ['in quotes', `'${text}'`],
    ['as a JSON string', JSON.stringify(text)],
    ['with its line breaks written out', text.replaceAll('\n', '\\n')],
    ['in JSON', json],
    ['in JSON in quotes', `'${json}'`],
    ['in JSON as a JSON string', JSON.stringify(json)],
    ['in JSON with its quotes written out', json.replaceAll('"', '\\"')],
  ])('is no name and no address in it, given %s', (_how, given) => {
    const secrets = masked(given);
    const told = 'canary-rollout: cluster https://cluster.example.com, context production-eu-west-1';

    expect(secrets).toContain('Xk29fLq7Zw01mNb4');
    expect(secrets.filter((secret) => told.includes(secret))).toEqual([]);
    expect(createSecretFragmentRedactor(selectSecretsForSubstringMasking(secrets))(told)).toBe(told);
  });

  test('is no address of a proxy that a plugin is told, but its password', () => {
    const withProxy = (url: string): readonly string[] =>
      masked(withUser(`{ exec: { env: [{ name: HTTPS_PROXY, value: "${url}" }] } }`));

    expect(withProxy('http://proxy.example.com:3128')).not.toContain('http://proxy.example.com:3128');
    expect(withProxy('http://me:0ther-pass@proxy.example.com:3128')).toContain('0ther-pass');
  });

  test('is each line of base64 that was wrapped, as it was given', () => {
    const lines = base64(withUser('{ token: t0ken }')).match(/.{1,76}/g) ?? [];

    expect(masked(lines.join('\r\n'))).toEqual(expect.arrayContaining([...lines, 't0ken']));
  });

  test('is each line of a value that goes on over several', () => {
    const lines = ['a'.repeat(64), 'b'.repeat(64)];

    expect(masked(withUser(`{ client-key-data: "${lines.join('\n      ')}" }`))).toEqual(expect.arrayContaining(lines));
  });

  test('is found at once in a line of any length', () => {
    const authority = 'A'.repeat(2_000_000);
    const text = withUser(`{ token: t0ken, x: ${authority}- }`);

    expect(masked(text)).toContain('t0ken');
  });

  test('is found in one that leads into itself, at once', () => {
    expect(masked(withUser('&user { token: t0ken, a: *user, b: *user, c: *user, d: *user }'))).toContain('t0ken');
  });

  test('is everything long in one that was damaged', () => {
    const text = withUser('{ token: t0ken-of-some-length }').replaceAll(/\s+/g, ' ').trim();

    expect(listKubeconfigSecrets(text)).toEqual(expect.arrayContaining([text, 't0ken-of-some-length']));
  });

  test('is a word that may be a token, but no path', () => {
    expect(masked('sha256~c2VjcmV0LXRva2Vu')).toEqual(['sha256~c2VjcmV0LXRva2Vu']);
    expect(masked('/home/runner/work/_temp/kubeconfig_1700000000')).toEqual([]);
    expect(masked('kubeconfig')).toEqual([]);
    expect(masked('kubeconfig-checkout-production-2')).toEqual([]);
    expect(masked('kubeconfig_1700000000')).toEqual([]);
    expect(masked(Array.from({ length: 12 }, (_, at) => `/home/runner/.kube/config-checkout-${at}`).join(':'))).toEqual(
      [],
    );
    expect(masked('~/.kube/config-checkout;'.repeat(20))).toEqual([]);
    expect(masked(`/${'x.'.repeat(300)}`)).toHaveLength(1);
  });
});
