import { describe, expect, test } from 'vitest';
import { createSecretFragmentRedactor } from '../../../../src/base/util/redact.ts';
import { listKubeconfigSecrets } from '../../../../src/config/secrets/kubeconfig-secrets.ts';
import { listInputSecrets, selectSecretsForSubstringMasking } from '../../../../src/config/secrets/secrets.ts';
import { KUBECONFIG_PASSWORD, KUBECONFIG_TOKEN, REJECTED_FORMS, toBase64 } from '../../base/kubeconfig/forms.ts';

const listMaskedValues = (kubeconfig: string): readonly string[] => listInputSecrets({ kubeconfig });

const buildKubeconfigWithUser = (user: string): string => `apiVersion: v1
kind: Config
clusters:
  - name: production
    cluster: { server: "https://cluster.example.com", proxy-url: "http://me:pr0xy-pass@proxy.example" }
users:
  - name: deployer
    user: ${user}
`;

describe('kubeconfig masking', () => {
  test.each<[string, string, readonly string[]]>([
    ['a token in the place of its file', '{ tokenFile: eyJhbGciOi.eyJzdWIi.c2ln }', ['eyJhbGciOi.eyJzdWIi.c2ln']],
    ['what user and password become', '{ username: u, password: p4ss }', ['p4ss', toBase64('u:p4ss')]],
    ['a token after `Bearer`', '{ token: Bearer t0k3n }', ['t0k3n']],
    ['a password that is a number', '{ username: u, password: 12345678 }', ['12345678']],
    [
      'arguments of a plugin',
      '{ exec: { args: [--client-secret, s3cret-1, --token=s3cret-2] } }',
      ['s3cret-1', 's3cret-2'],
    ],
    ['variables of a plugin', '{ exec: { env: [{ name: AWS_ACCESS_KEY_ID, value: AKIAEXAMPLE }] } }', ['AKIAEXAMPLE']],
    ['settings of an auth provider', '{ auth-provider: { config: { my-setting: s3cret-3 } } }', ['s3cret-3']],
    ['the password of a proxy', '{}', ['pr0xy-pass', toBase64('me:pr0xy-pass')]],
  ])('masks credentials in a plain or base64 kubeconfig: %s', (_name, user, expected) => {
    const text = buildKubeconfigWithUser(user);

    expect(listMaskedValues(text)).toEqual(expect.arrayContaining([...expected]));
    expect(listMaskedValues(toBase64(text))).toEqual(expect.arrayContaining([...expected]));
  });

  test('does not mask harmless kubeconfig values that also appear in reports', () => {
    const user = `{ exec: { args: [--cluster, shop, --token-cache-dir, /home/runner/tokens], env: [{ name: AWS_PROFILE, value: default }, { name: X, value: "true" },
      { name: CLOUDSDK_CORE_PROJECT, value: acme-shop-1 }, { name: VAULT_AUTH_ROLE, value: checkout },
      { name: KEYCLOAK_REALM, value: orders }] },
      auth-provider: { config: { client-id: shown, idp-issuer-url: "https://login.example" } } }`;
    const secrets = listMaskedValues(buildKubeconfigWithUser(user));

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

  const text = buildKubeconfigWithUser('{ token: Xk29fLq7Zw01mNb4 }').replaceAll('production', 'production-eu-west-1');
  const json = JSON.stringify({ clusters: [{ name: 'production-eu-west-1' }], users: [{ token: 'Xk29fLq7Zw01mNb4' }] });

  test.each<[string, string]>([
    ['as it is', text],
    ['in base64', toBase64(text)],
    ['in JSON', json],
  ])("masks the token but not the cluster's name or URL in a kubeconfig given %s", (_encoding, kubeconfig) => {
    const secrets = listMaskedValues(kubeconfig);
    const logLine = 'canary-rollout: cluster https://cluster.example.com, context production-eu-west-1';

    expect(secrets).toContain('Xk29fLq7Zw01mNb4');
    expect(secrets.filter((secret) => logLine.includes(secret))).toEqual([]);
    expect(createSecretFragmentRedactor(selectSecretsForSubstringMasking(secrets))(logLine)).toBe(logLine);
  });

  test.each(REJECTED_FORMS)('masks the credentials of a kubeconfig that is rejected %s', (_name, input) => {
    const secrets = listMaskedValues(input);

    expect(secrets).toEqual(expect.arrayContaining([KUBECONFIG_TOKEN, KUBECONFIG_PASSWORD]));
    expect(secrets).toContain(input.trim().split('\n').at(-1)?.trim());
    expect(secrets).not.toContain('kubeconfig');
  });

  test("masks the password in an exec plugin's HTTPS_PROXY, but not a proxy URL without one", () => {
    const listMaskedWithProxy = (url: string): readonly string[] =>
      listMaskedValues(buildKubeconfigWithUser(`{ exec: { env: [{ name: HTTPS_PROXY, value: "${url}" }] } }`));

    expect(listMaskedWithProxy('http://proxy.example.com:3128')).not.toContain('http://proxy.example.com:3128');
    expect(listMaskedWithProxy('http://me:0ther-pass@proxy.example.com:3128')).toContain('0ther-pass');
  });

  test('masks each line of a line-wrapped base64 kubeconfig', () => {
    const lines = toBase64(buildKubeconfigWithUser('{ token: t0ken }')).match(/.{1,76}/g) ?? [];

    expect(listMaskedValues(lines.join('\r\n'))).toEqual(expect.arrayContaining([...lines, 't0ken']));
  });

  test('masks each line of a multi-line kubeconfig value', () => {
    const lines = ['a'.repeat(64), 'b'.repeat(64)];

    expect(listMaskedValues(buildKubeconfigWithUser(`{ client-key-data: "${lines.join('\n      ')}" }`))).toEqual(
      expect.arrayContaining(lines),
    );
  });

  test('finds the token in a kubeconfig with a 2 MB line without hanging', () => {
    const longValue = 'A'.repeat(2_000_000);
    const text = buildKubeconfigWithUser(`{ token: t0ken, x: ${longValue}- }`);

    expect(listMaskedValues(text)).toContain('t0ken');
  });

  test('finds the token in a kubeconfig with circular YAML aliases without hanging', () => {
    expect(
      listMaskedValues(buildKubeconfigWithUser('&user { token: t0ken, a: *user, b: *user, c: *user, d: *user }')),
    ).toContain('t0ken');
  });

  test('masks the whole text and the token of a kubeconfig that lost its line breaks', () => {
    const text = buildKubeconfigWithUser('{ token: t0ken-of-some-length }').replaceAll(/\s+/g, ' ').trim();

    expect(listKubeconfigSecrets(text)).toEqual(expect.arrayContaining([text, 't0ken-of-some-length']));
  });

  test('masks a `kubeconfig` input that looks like a token, but not a file path', () => {
    expect(listMaskedValues('sha256~c2VjcmV0LXRva2Vu')).toEqual(['sha256~c2VjcmV0LXRva2Vu']);
    expect(listMaskedValues('/home/runner/work/_temp/kubeconfig_1700000000')).toEqual([]);
    expect(listMaskedValues('kubeconfig')).toEqual([]);
    expect(listMaskedValues('kubeconfig-checkout-production-2')).toEqual([]);
    expect(listMaskedValues('kubeconfig_1700000000')).toEqual([]);
    expect(
      listMaskedValues(
        Array.from({ length: 12 }, (_, index) => `/home/runner/.kube/config-checkout-${index}`).join(':'),
      ),
    ).toEqual([]);
    expect(listMaskedValues('~/.kube/config-checkout;'.repeat(20))).toEqual([]);
    expect(listMaskedValues(`/${'x.'.repeat(300)}`)).toHaveLength(1);
  });
});
