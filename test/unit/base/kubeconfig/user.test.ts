import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import type { RequestOptions } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, describe, expect, test } from 'vitest';
import { registerCredentialProvider } from '../../../../src/adapters/cluster/credentials.ts';
import { buildApiGetRequest, fetchApiResponse } from '../../../../src/adapters/cluster/transport.ts';
import { loadKubeconfig } from '../../../../src/base/kubeconfig/load.ts';
import { startTestHttpServer } from '../../../isolated/http/server.ts';
import { SERVED_DEPLOYMENT_REF, startDeploymentApiServer } from '../../adapters/state/one-deployment.ts';
import { buildTestKubeconfig, createTestClusterClient } from './fixtures.ts';

const cleanups: (() => unknown)[] = [];
afterEach(async () => {
  for (const close of cleanups.splice(0)) await close();
});

const { signal } = new AbortController();

const createTempFolder = (): string => {
  const path = mkdtempSync(join(tmpdir(), 'canary-user-'));
  cleanups.push(() => rmSync(path, { recursive: true }));
  return path;
};

const startMockApiServer = async (isValid?: (token: string) => boolean) => {
  const server = await startDeploymentApiServer(isValid);
  cleanups.push(server.close);
  return server;
};

const getReadErrorForUser = async (user: object): Promise<string> => {
  const server = await startMockApiServer();
  const result = await createTestClusterClient({ kubeconfig: buildTestKubeconfig(server.origin, user) }).read(
    SERVED_DEPLOYMENT_REF,
    signal,
  );
  return result.kind === 'unreachable' ? result.message : result.kind;
};

describe('impersonation', () => {
  test("sends Impersonate headers for the kubeconfig's user, UID, groups and extras", async () => {
    const server = await startMockApiServer();
    const extra = { 'scope.example/x y': ['read', 'write'], none: [] };
    const user = { token: 't', as: 'bot', 'as-uid': '7', 'as-groups': ['dev', 'ops'], 'as-user-extra': extra };

    await createTestClusterClient({ kubeconfig: buildTestKubeconfig(server.origin, user) }).read(
      SERVED_DEPLOYMENT_REF,
      signal,
    );

    const { headers } = server.requests[0] ?? { headers: {} };
    expect(Object.fromEntries(Object.entries(headers).filter(([name]) => name.startsWith('impersonate-')))).toEqual({
      'impersonate-user': 'bot',
      'impersonate-uid': '7',
      'impersonate-group': 'dev, ops',
      'impersonate-extra-scope.example%2fx%20y': 'read, write',
    });
  });

  test('sends no Impersonate headers if `as` is empty', async () => {
    const server = await startMockApiServer();

    await createTestClusterClient({
      kubeconfig: buildTestKubeconfig(server.origin, { token: 't', as: '', 'as-groups': ['dev'] }),
    }).read(SERVED_DEPLOYMENT_REF, signal);

    expect(Object.keys(server.requests[0]?.headers ?? {}).filter((name) => name.startsWith('impersonate'))).toEqual([]);
  });
});

describe('a credential plugin', () => {
  /** Runs a plugin that returns its KUBERNETES_EXEC_INFO as the token, and parses that value. */
  const captureExecInfo = async (exec: object, cluster: object): Promise<unknown> => {
    const server = await startMockApiServer();
    const script = `console.log(JSON.stringify({ status: { token:
      Buffer.from(process.env.KUBERNETES_EXEC_INFO).toString('base64url') } }))`;
    const user = { exec: { command: process.execPath, args: ['-e', script], ...exec } };
    await createTestClusterClient({ kubeconfig: buildTestKubeconfig(server.origin, user, cluster) }).read(
      SERVED_DEPLOYMENT_REF,
      signal,
    );
    const token = server.requests[0]?.headers.authorization?.replace('Bearer ', '') ?? '';
    return JSON.parse(Buffer.from(token, 'base64url').toString('utf8').replaceAll(server.origin, 'ORIGIN'));
  };

  const caPath = join(tmpdir(), 'none');
  const cluster = {
    'tls-server-name': 'other.example',
    'certificate-authority-data': 'Q0E=',
    'certificate-authority': caPath,
    'disable-compression': true,
    extensions: [
      { name: 'other', extension: { x: 1 } },
      { name: 'client.authentication.k8s.io/exec', extension: { audience: 'shop' } },
    ],
  };

  test('passes cluster info to a plugin with `provideClusterInfo`, as client-go v0.36.3 does', async () => {
    expect(await captureExecInfo({ provideClusterInfo: true }, cluster)).toEqual({
      kind: 'ExecCredential',
      apiVersion: 'client.authentication.k8s.io/v1',
      spec: {
        cluster: {
          server: 'ORIGIN',
          'tls-server-name': 'other.example',
          'certificate-authority-data': 'Q0E=',
          'disable-compression': true,
          config: { audience: 'shop' },
        },
        interactive: false,
      },
    });
  });

  test("omits cluster info by default, and a plugin's `env` cannot override KUBERNETES_EXEC_INFO", async () => {
    const env = [{ name: 'KUBERNETES_EXEC_INFO', value: '{}' }];

    expect(await captureExecInfo({ env }, cluster)).toMatchObject({
      kind: 'ExecCredential',
      spec: { interactive: false },
    });
    expect(await captureExecInfo({ env }, cluster)).not.toHaveProperty('spec.cluster');
  });

  test('reports a missing plugin with its `installHint`, and without its folder', async () => {
    const exec = { command: '/no/such/folder/kubelogin', installHint: 'brew install\nkubelogin' };

    expect(await getReadErrorForUser({ exec })).toMatch(
      /the credential plugin kubelogin cannot be started: brew install kubelogin$/,
    );
  });

  test("keeps a documentation URL in a plugin's `installHint`, but redacts a URL with a token", async () => {
    const helpUrl = 'https://cloud.google.com/kubernetes-engine/docs/how-to/cluster-access-for-kubectl#install_plugin';
    const exec = {
      command: 'no-such-plugin',
      installHint: `Follow ${helpUrl} or https://x.example/t0k3n-${'a1'.repeat(20)}`,
    };

    expect(await getReadErrorForUser({ exec })).toMatch(
      /: Follow https:\/\/cloud\.google\.com\/[a-z/-]+#install_plugin or https:\*\*\*$/,
    );
  });

  test('explains that a failed plugin with `interactiveMode: Always` needs a terminal', async () => {
    const exec = { command: process.execPath, args: ['-e', 'process.exit(1)'], interactiveMode: 'Always' };

    expect(await getReadErrorForUser({ exec })).toContain(
      'it requires an interactive terminal (interactiveMode: Always)',
    );
  });

  test('does not run the credential plugin if the user also has a token', async () => {
    expect(await getReadErrorForUser({ token: 't', exec: { command: 'no-such-plugin' } })).toBe('ok');
  });

  test('redacts a kubeconfig credential that a failing plugin prints', async () => {
    const script = "console.error('wrong: ' + process.env.CLIENT_SECRET); process.exit(1)";
    const env = [{ name: 'CLIENT_SECRET', value: 'sh0rt-s3cret' }];
    const message = await getReadErrorForUser({ exec: { command: process.execPath, args: ['-e', script], env } });

    expect(message).toMatch(/wrong: \*\*\*$/);
  });
});

test.each<[string, string]>([
  ['AWS_ROLE_ARN', 'arn:aws:iam::123456789012:role/release-checkout'],
  ['AAD_SERVICE_PRINCIPAL_CLIENT_ID', '80faf920-1908-4b52-b5ef-a8e7bedfc67a'],
  ['STAGE', 'checkout-2'],
  ['AWS_WEB_IDENTITY_TOKEN_FILE', '/var/run/secrets/eks.amazonaws.com/serviceaccount/token'],
  ['AZURE_AUTHORITY_HOST', 'https://login.example.com/'],
])("does not redact the identity in a 403 message, even if it is the plugin's %s", async (name, value) => {
  const message = `User "${value}" cannot get resource "deployments"`;
  const server = await startTestHttpServer((_request, response) => {
    response.writeHead(403).end(JSON.stringify({ kind: 'Status', apiVersion: 'v1', message }));
  });
  cleanups.push(server.close);
  const script = "console.log(JSON.stringify({ status: { token: 't' } }))";
  const exec = { command: process.execPath, args: ['-e', script], env: [{ name, value }] };

  const result = await createTestClusterClient({ kubeconfig: buildTestKubeconfig(server.origin, { exec }) }).read(
    SERVED_DEPLOYMENT_REF,
    signal,
  );

  expect(result).toEqual({ kind: 'forbidden', message });
});

test("uses a plugin's renewed client certificate for new connections", async () => {
  const server = await startMockApiServer();
  const kubeconfig = buildTestKubeconfig(server.origin, { exec: { command: 'login' } });
  const loaded = loadKubeconfig({ kubeconfig, contextName: null, env: {}, findProxy: () => null });
  if (!loaded.ok) throw new Error(loaded.problem.message);
  const keyPair = { cert: 'first', key: 'first' };
  registerCredentialProvider(loaded.value, async () => ({ token: null, expiresAt: null, ...keyPair }));
  const requestAndGetAgentOptions = async (): Promise<unknown> => {
    await fetchApiResponse(loaded.value, buildApiGetRequest('/'), 'test', signal);
    const options: RequestOptions = {};
    await loaded.value.config.applyToHTTPSOptions(options);
    return typeof options.agent === 'object' && 'options' in options.agent ? options.agent.options : null;
  };

  expect(await requestAndGetAgentOptions()).toMatchObject({ cert: 'first', key: 'first' });
  Object.assign(keyPair, { cert: 'second', key: 'second' });
  expect(await requestAndGetAgentOptions()).toMatchObject({ cert: 'second', key: 'second' });
});

describe('a token file', () => {
  test('prefers `tokenFile` to `token`, and falls back to `token` while the file is unreadable', async () => {
    const server = await startMockApiServer();
    const tokenFile = join(createTempFolder(), 'token');
    const kubeconfig = buildTestKubeconfig(server.origin, { token: 'spare', tokenFile });
    await createTestClusterClient({ kubeconfig }).read(SERVED_DEPLOYMENT_REF, signal);
    writeFileSync(tokenFile, 'from-file\n');
    await createTestClusterClient({ kubeconfig }).read(SERVED_DEPLOYMENT_REF, signal);

    expect(server.requests.map(({ headers }) => headers.authorization)).toEqual(['Bearer spare', 'Bearer from-file']);
  });

  test.each(['tokenFile', 'client-key', 'client-certificate'])(
    'does not leak a credential that was pasted into the path field `%s`',
    async (name) => {
      const secret = 's3cret'.repeat(2_000);
      const message = await getReadErrorForUser({ [name]: secret });

      expect(message).toMatch(/unreadable|cannot be read/);
      expect(message).not.toContain('s3cret');
    },
  );
});

test("stays on its original cluster if another job switches the kubeconfig's context", async () => {
  const accepted = { token: 'new' };
  const [first, second] = [await startMockApiServer((token) => token === accepted.token), await startMockApiServer()];
  const path = join(createTempFolder(), 'config');
  const buildKubeconfig = (token: string, currentContext: string): string =>
    JSON.stringify({
      'current-context': currentContext,
      clusters: [
        { name: 'one', cluster: { server: first.origin } },
        { name: 'two', cluster: { server: second.origin } },
      ],
      users: [{ name: 'u', user: { token } }],
      contexts: ['one', 'two'].map((name) => ({ name, context: { cluster: name, user: 'u' } })),
    });
  writeFileSync(path, buildKubeconfig('old', 'one'));
  const cluster = createTestClusterClient({ kubeconfig: path });
  writeFileSync(path, buildKubeconfig('new', 'two'));

  expect((await cluster.read(SERVED_DEPLOYMENT_REF, signal)).kind).toBe('ok');
  expect([first.requests.length, second.requests.length]).toEqual([2, 0]);

  writeFileSync(path, buildTestKubeconfig(second.origin));
  accepted.token = 'newer';

  expect((await cluster.read(SERVED_DEPLOYMENT_REF, signal)).kind).not.toBe('ok');
  expect(second.requests).toEqual([]);
});

test("describes the selected cluster and its source, without the URL's credentials", () => {
  const { connectionLogLine } = createTestClusterClient({
    kubeconfig: buildTestKubeconfig('https://user:pass@k8s.example/'),
  });

  expect(connectionLogLine).toBe('cluster https://k8s.example, from the kubeconfig input (context "main")');
});
