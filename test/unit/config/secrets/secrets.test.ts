import { describe, expect, test } from 'vitest';
import { listInputSecrets } from '../../../../src/config/secrets/secrets.ts';

const toBase64 = (text: string): string => Buffer.from(text).toString('base64');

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
      client-key-data: ${toBase64('-----BEGIN PRIVATE KEY-----\nMIIEvQ\nIBADAN\n-----END PRIVATE KEY-----\n')}
  - name: plugin
    user:
      exec: { command: login, env: [{ name: CLIENT_SECRET, value: env-s3cret }] }
      auth-provider: { name: oidc, config: { id-token: id-t0ken, refresh-token: refresh-t0ken, client-id: shown } }
`;

describe('listInputSecrets', () => {
  test('masks the GitHub token and every credential of a kubeconfig, including decoded key lines', () => {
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

  test('does not mask the ordinary words of a kubeconfig, or PEM markers', () => {
    const secrets = listInputSecrets({ kubeconfig: KUBECONFIG });

    for (const harmless of ['kind: Config', 'Config', 'v1', 'production', 'deployer', 'users:', 'shown']) {
      expect(secrets).not.toContain(harmless);
    }
    expect(secrets.some((secret) => secret.startsWith('-----'))).toBe(false);
  });

  test('masks every line of a kubeconfig that cannot be parsed', () => {
    expect(listInputSecrets({ kubeconfig: 'users: [\n  token: abcdef\n' })).toEqual([
      'users: [',
      'token: abcdef',
      'abcdef',
    ]);
  });

  test('masks a base64 kubeconfig and the credentials inside it', () => {
    const encoded = toBase64(KUBECONFIG);

    expect(listInputSecrets({ kubeconfig: encoded })).toEqual(
      expect.arrayContaining([encoded, 't0ken-value', 'MIIEvQ']),
    );
  });

  test('masks nothing if `kubeconfig` is a file path', () => {
    expect(listInputSecrets({ kubeconfig: '/home/runner/.kube/config' })).toEqual([]);
  });

  test('masks header values, and basic auth both encoded and decoded', () => {
    const basicCredentials = toBase64('reader:s3cret');

    const secrets = listInputSecrets({
      'prometheus-headers': `Authorization: Basic ${basicCredentials}\nX-Token: abc:def\nX-Other: Bearer jwt.jwt.jwt`,
    });

    expect(secrets).toEqual([
      `Basic ${basicCredentials}`,
      basicCredentials,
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
  ])('masks the credential in headers written as %s', (text) => {
    expect(listInputSecrets({ 'prometheus-headers': text })).toContain('abc12345');
  });

  test('does not mask a tenant header, unless its value looks like a token', () => {
    expect(listInputSecrets({ 'prometheus-headers': 'X-Scope-OrgID: checkout-production' })).toEqual([]);
    expect(listInputSecrets({ 'prometheus-headers': 'THANOS-TENANT: checkout' })).toEqual([]);
    expect(listInputSecrets({ 'prometheus-headers': 'x-scope-orgid: shop|checkout\nX-Token: abc12345' })).toEqual([
      'abc12345',
    ]);
    expect(listInputSecrets({ 'prometheus-headers': 'X-Scope-OrgID: Xk29fLq7Zw01mNb4' })).toContain('Xk29fLq7Zw01mNb4');
  });

  test('masks a password or API key in a URL, even with special characters', () => {
    for (const [address, password] of [
      ['https://reader:p@ss/w?rd#1@prometheus.example.com', 'p@ss/w?rd#1'],
      ['reader:passw0rd@prometheus.example.com:9090', 'passw0rd'],
      ['htps:/reader:100%%40@prometheus.example.com', '100%@'],
      ['https://prometheus.example.com/?a=1&api_key=abc%2Fdef', 'abc/def'],
    ] as const)
      expect(listInputSecrets({ prometheus: address })).toContain(password);
  });

  test('masks nothing in a URL without credentials', () => {
    expect(
      listInputSecrets({ prometheus: 'https://thanos.example.com/?partial_response=false&tenant=checkout' }),
    ).toEqual([]);
  });

  test('masks a private key in a CA bundle, but not the certificates', () => {
    const certificate = '-----BEGIN CERTIFICATE-----\nMIIBcertificate0\n-----END CERTIFICATE-----';
    const key = '-----BEGIN PRIVATE KEY-----\nMIIEkey0000\n-----END PRIVATE KEY-----';

    expect(listInputSecrets({ 'prometheus-ca': `# ours, of 2026\n${certificate}` })).toEqual([]);
    expect(listInputSecrets({ 'prometheus-ca': `${certificate}\n${key}` })).toEqual(['MIIEkey0000']);
  });

  test('masks credentials that were put into an unrelated input', () => {
    const secrets = listInputSecrets({
      context: 'Authorization: Bearer abc12345',
      service: 'token=def12345',
      namespace: 'ghs_0123456789abcdefghij',
      config: 'https://reader:passw0rd@example.com',
    });

    expect(secrets).toEqual(expect.arrayContaining(['abc12345', 'def12345', 'ghs_0123456789abcdefghij', 'passw0rd']));
  });

  test('does not mask image names or queries that only contain words such as `token`', () => {
    const image =
      'ghcr.io/acme/auth-token:v1.2.3-rc1@sha256:3f2a91c2b7d4e5f60718293a4b5c6d7e8f9012343f2a91c2b7d4e5f60718293a';
    const metrics =
      '- name: basic\n  query: sum(up{secret="checkout-tls-2026", path="/token/v2"}) # token expired\n- requests: gha_started_jobs_total\n';

    expect(
      listInputSecrets({ image: `token=${image}`, metrics, deployment: 'token-service-2', route: 'replicas' }),
    ).toEqual([]);
  });

  test('masks a whole line of `prometheus-headers` that is not a valid header', () => {
    expect(listInputSecrets({ 'prometheus-headers': 's3cret without a name' })).toContain('s3cret without a name');
  });

  test('masks URL credentials as written, percent-decoded and as a basic auth header', () => {
    const secrets = listInputSecrets({ prometheus: 'https://reader:p%40ss@prometheus.example.com' });

    expect(secrets).toEqual(
      expect.arrayContaining(['reader:p%40ss', 'p%40ss', 'p@ss', 'reader:p@ss', toBase64('reader:p@ss')]),
    );
  });

  test('does not mask a one-character header value, which would garble every report', () => {
    expect(listInputSecrets({ 'prometheus-headers': 'X-Scope-OrgID: 1' })).toEqual([]);
  });
});
