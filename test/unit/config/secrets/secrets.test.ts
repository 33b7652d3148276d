import { describe, expect, test } from 'vitest';
import { listInputSecrets } from '../../../../src/config/secrets/secrets.ts';

const base64 = (text: string): string => Buffer.from(text).toString('base64');

const KUBECONFIG = `apiVersion: v1
kind: Config
clusters:
  - name: production
    cluster: { server: "https://cluster.example.com", certificate-authority-data: Y2E= }
users:
  - name: deployer
    user:
      token: t0ken-value
      password: passw0rd
      client-key-data: ${base64('-----BEGIN PRIVATE KEY-----\nMIIEvQ\nIBADAN\n-----END PRIVATE KEY-----\n')}
  - name: plugin
    user:
      exec: { command: login, env: [{ name: CLIENT_SECRET, value: env-s3cret }] }
      auth-provider: { name: oidc, config: { id-token: id-t0ken, refresh-token: refresh-t0ken, client-id: shown } }
`;

describe('secrets of the inputs', () => {
  test('are the token and the credentials of a kubeconfig, in every form that could be printed', () => {
    const secrets = listInputSecrets({ 'github-token': 'ghs_abc', kubeconfig: KUBECONFIG });

    expect(secrets).toEqual(
      expect.arrayContaining([
        'ghs_abc',
        't0ken-value',
        'passw0rd',
        'MIIEvQ',
        'IBADAN',
        'env-s3cret',
        'id-t0ken',
        'refresh-t0ken',
      ]),
    );
  });

  test('are not the words that every kubeconfig has, which would be masked in every report', () => {
    const secrets = listInputSecrets({ kubeconfig: KUBECONFIG });

    for (const harmless of ['kind: Config', 'Config', 'v1', 'production', 'deployer', 'users:', 'shown']) {
      expect(secrets).not.toContain(harmless);
    }
    expect(secrets.some((secret) => secret.startsWith('-----'))).toBe(false);
  });

  test('are all lines of a kubeconfig that cannot be understood', () => {
    expect(listInputSecrets({ kubeconfig: 'users: [\n  token: abcdef\n' })).toEqual(['users: [', 'token: abcdef']);
  });

  test('are a kubeconfig in base64, and the credentials in it', () => {
    const encoded = base64(KUBECONFIG);

    expect(listInputSecrets({ kubeconfig: encoded })).toEqual(
      expect.arrayContaining([encoded, 't0ken-value', 'MIIEvQ']),
    );
  });

  test('are none where the kubeconfig is a path', () => {
    expect(listInputSecrets({ kubeconfig: '/home/runner/.kube/config' })).toEqual([]);
  });

  test('are the values of headers, with both forms of basic auth', () => {
    const pair = base64('reader:s3cret');

    const secrets = listInputSecrets({
      'prometheus-headers': `Authorization: Basic ${pair}\nX-Token: abc:def\nX-Other: Bearer jwt.jwt.jwt`,
    });

    expect(secrets).toEqual([
      `Basic ${pair}`,
      pair,
      'reader:s3cret',
      's3cret',
      'abc:def',
      'Bearer jwt.jwt.jwt',
      'jwt.jwt.jwt',
    ]);
  });

  test.each([
    ["-H 'Authorization: Bearer abc12345'"],
    ["'Authorization: Bearer abc12345'"],
    ['Authorization=Bearer abc12345'],
    ['X-Token=abc12345'],
    ['{"Authorization": "Bearer abc12345", "X-Other": "a"}'],
    ['- Authorization: Bearer abc12345'],
    ['X-Scope-OrgID: shop\\nAuthorization: Bearer abc12345'],
    ['Bearer abc12345'],
    ['-u 123456:abc12345'],
    ['123456:abc12345'],
    ['basic_auth:\n  username: 123456\n  password: abc12345'],
  ])('are the value in headers that are written as %s', (text) => {
    expect(listInputSecrets({ 'prometheus-headers': text })).toContain('abc12345');
  });

  test('are no tenant, which is called like what is released', () => {
    expect(listInputSecrets({ 'prometheus-headers': 'X-Scope-OrgID: checkout-production' })).toEqual([]);
    expect(listInputSecrets({ 'prometheus-headers': 'THANOS-TENANT: checkout' })).toEqual([]);
    expect(listInputSecrets({ 'prometheus-headers': 'x-scope-orgid: shop|checkout\nX-Token: abc12345' })).toEqual([
      'abc12345',
    ]);
    expect(listInputSecrets({ 'prometheus-headers': 'X-Scope-OrgID: Xk29fLq7Zw01mNb4' })).toContain('Xk29fLq7Zw01mNb4');
  });

  test('are what a password makes of an address, with whatever stands in it', () => {
    for (const [address, password] of [
      ['https://reader:p@ss/w?rd#1@prometheus.example.com', 'p@ss/w?rd#1'],
      ['reader:passw0rd@prometheus.example.com:9090', 'passw0rd'],
      ['htps:/reader:100%%40@prometheus.example.com', '100%@'],
      ['https://prometheus.example.com/?a=1&api_key=abc%2Fdef', 'abc/def'],
    ] as const)
      expect(listInputSecrets({ prometheus: address })).toContain(password);
  });

  test('are none in an address without a password', () => {
    expect(
      listInputSecrets({ prometheus: 'https://thanos.example.com/?partial_response=false&tenant=checkout' }),
    ).toEqual([]);
  });

  test('are a key among certificates, and never the certificates', () => {
    const certificate = '-----BEGIN CERTIFICATE-----\nMIIBcertificate0\n-----END CERTIFICATE-----';
    const key = '-----BEGIN PRIVATE KEY-----\nMIIEkey0000\n-----END PRIVATE KEY-----';

    expect(listInputSecrets({ 'prometheus-ca': `# ours, of 2026\n${certificate}` })).toEqual([]);
    expect(listInputSecrets({ 'prometheus-ca': `${certificate}\n${key}` })).toEqual(['MIIEkey0000']);
  });

  test('are credentials in an input of another name', () => {
    const secrets = listInputSecrets({
      context: 'Authorization: Bearer abc12345',
      service: 'token=def12345',
      namespace: 'ghs_0123456789abcdefghij',
      config: 'https://reader:passw0rd@example.com',
    });

    expect(secrets).toEqual(expect.arrayContaining(['abc12345', 'def12345', 'ghs_0123456789abcdefghij', 'passw0rd']));
  });

  test('are no ordinary words, which would be masked in every report', () => {
    const image =
      'ghcr.io/acme/auth-token:v1.2.3-rc1@sha256:3f2a91c2b7d4e5f60718293a4b5c6d7e8f9012343f2a91c2b7d4e5f60718293a';
    const metrics =
      '- name: basic\n  query: sum(up{secret="checkout-tls-2026", path="/token/v2"}) # token expired\n- requests: gha_started_jobs_total\n';

    expect(
      listInputSecrets({ image: `token=${image}`, metrics, deployment: 'token-service-2', route: 'replicas' }),
    ).toEqual([]);
  });

  test('are what a line of headers holds that is no header', () => {
    expect(listInputSecrets({ 'prometheus-headers': 's3cret without a name' })).toContain('s3cret without a name');
  });

  test('are the credentials in a URL, as written, decoded and as the header they become', () => {
    const secrets = listInputSecrets({ prometheus: 'https://reader:p%40ss@prometheus.example.com' });

    expect(secrets).toEqual(
      expect.arrayContaining(['reader:p%40ss', 'p%40ss', 'p@ss', 'reader:p@ss', base64('reader:p@ss')]),
    );
  });

  test('shorter than three characters are left alone, for masking them would blind every report', () => {
    expect(listInputSecrets({ 'prometheus-headers': 'X-Scope-OrgID: 1' })).toEqual([]);
  });
});
