import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import type { RequestOptions } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, describe, expect, test } from 'vitest';
import { registerCredentialProvider } from '../../../../src/kube/client/credentials.ts';
import { buildGetCall, fetchApiResponse } from '../../../../src/kube/client/sender.ts';
import { loadKubeconfig } from '../../../../src/kube/kubeconfig/load.ts';
import { REF, serveDeployment } from '../../rollout/state/one-deployment.ts';
import { startServer } from '../../system/http/server.ts';
import { connected, kubeconfigFor } from './fixtures.ts';

const closing: (() => unknown)[] = [];
afterEach(async () => {
  for (const close of closing.splice(0)) await close();
});

const { signal } = new AbortController();

const folder = (): string => {
  const path = mkdtempSync(join(tmpdir(), 'canary-user-'));
  closing.push(() => rmSync(path, { recursive: true }));
  return path;
};

const serve = async (isValid?: (token: string) => boolean) => {
  const server = await serveDeployment(isValid);
  closing.push(server.close);
  return server;
};

const messageFor = async (user: object): Promise<string> => {
  const server = await serve();
  const answer = await connected({ kubeconfig: kubeconfigFor(server.origin, user) }).read(REF, signal);
  return answer.kind === 'unreachable' ? answer.message : answer.kind;
};

describe('a user who acts as another', () => {
  test('is sent with the groups and everything else that the kubeconfig names', async () => {
    const server = await serve();
    const extra = { 'scope.example/x y': ['read', 'write'], none: [] };
    const user = { token: 't', as: 'bot', 'as-uid': '7', 'as-groups': ['dev', 'ops'], 'as-user-extra': extra };

    await connected({ kubeconfig: kubeconfigFor(server.origin, user) }).read(REF, signal);

    const { headers } = server.requests[0] ?? { headers: {} };
    expect(Object.fromEntries(Object.entries(headers).filter(([name]) => name.startsWith('impersonate-')))).toEqual({
      'impersonate-user': 'bot',
      'impersonate-uid': '7',
      'impersonate-group': 'dev, ops',
      'impersonate-extra-scope.example%2fx%20y': 'read, write',
    });
  });

  test('is nobody else without a name', async () => {
    const server = await serve();

    await connected({ kubeconfig: kubeconfigFor(server.origin, { token: 't', as: '', 'as-groups': ['dev'] }) }).read(
      REF,
      signal,
    );

    expect(Object.keys(server.requests[0]?.headers ?? {}).filter((name) => name.startsWith('impersonate'))).toEqual([]);
  });
});

describe('a credential plugin', () => {
  /** Prints what it was told as its token. */
  const told = async (exec: object, cluster: object): Promise<unknown> => {
    const server = await serve();
    const script = `console.log(JSON.stringify({ status: { token:
      Buffer.from(process.env.KUBERNETES_EXEC_INFO).toString('base64url') } }))`;
    const user = { exec: { command: process.execPath, args: ['-e', script], ...exec } };
    await connected({ kubeconfig: kubeconfigFor(server.origin, user, cluster) }).read(REF, signal);
    const token = server.requests[0]?.headers.authorization?.replace('Bearer ', '') ?? '';
    return JSON.parse(Buffer.from(token, 'base64url').toString('utf8').replaceAll(server.origin, 'ORIGIN'));
  };

  const authority = join(tmpdir(), 'none');
  const cluster = {
    'tls-server-name': 'other.example',
    'certificate-authority-data': 'Q0E=',
    'certificate-authority': authority,
    'disable-compression': true,
    extensions: [
      { name: 'other', extension: { x: 1 } },
      { name: 'client.authentication.k8s.io/exec', extension: { audience: 'shop' } },
    ],
  };

  test('is told of the cluster when it asks for it, as client-go v0.36.3 tells it', async () => {
    expect(await told({ provideClusterInfo: true }, cluster)).toEqual({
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

  test('is told nothing of the cluster otherwise, and nothing by its own environment', async () => {
    const env = [{ name: 'KUBERNETES_EXEC_INFO', value: '{}' }];

    expect(await told({ env }, cluster)).toMatchObject({ kind: 'ExecCredential', spec: { interactive: false } });
    expect(await told({ env }, cluster)).not.toHaveProperty('spec.cluster');
  });

  test('that is not there comes with the hint how to install it, and without its folder', async () => {
    const exec = { command: '/no/such/folder/kubelogin', installHint: 'brew install\nkubelogin' };

    expect(await messageFor({ exec })).toMatch(
      /the credential plugin kubelogin cannot be started: brew install kubelogin$/,
    );
  });

  test('that is not there leaves the address of its page in the hint, and no token', async () => {
    const page = 'https://cloud.google.com/kubernetes-engine/docs/how-to/cluster-access-for-kubectl#install_plugin';
    const exec = {
      command: 'no-such-plugin',
      installHint: `Follow ${page} or https://x.example/t0k3n-${'a1'.repeat(20)}`,
    };

    expect(await messageFor({ exec })).toMatch(
      /: Follow https:\/\/cloud\.google\.com\/[a-z/-]+#install_plugin or https:\*\*\*$/,
    );
  });

  test('that fails and wants a person says so', async () => {
    const exec = { command: process.execPath, args: ['-e', 'process.exit(1)'], interactiveMode: 'Always' };

    expect(await messageFor({ exec })).toContain('it requires an interactive terminal (interactiveMode: Always)');
  });

  test('does not run where there is a token', async () => {
    expect(await messageFor({ token: 't', exec: { command: 'no-such-plugin' } })).toBe('ok');
  });

  test('that prints a credential of the kubeconfig does not publish it', async () => {
    const script = "console.error('wrong: ' + process.env.CLIENT_SECRET); process.exit(1)";
    const env = [{ name: 'CLIENT_SECRET', value: 'sh0rt-s3cret' }];
    const message = await messageFor({ exec: { command: process.execPath, args: ['-e', script], env } });

    expect(message).toMatch(/wrong: \*\*\*$/);
  });
});

test.each<[string, string]>([
  ['AWS_ROLE_ARN', 'arn:aws:iam::123456789012:role/release-checkout'],
  ['AAD_SERVICE_PRINCIPAL_CLIENT_ID', '80faf920-1908-4b52-b5ef-a8e7bedfc67a'],
  ['STAGE', 'checkout-2'],
  ['AWS_WEB_IDENTITY_TOKEN_FILE', '/var/run/secrets/eks.amazonaws.com/serviceaccount/token'],
  ['AZURE_AUTHORITY_HOST', 'https://login.example.com/'],
])('a refusal says who was refused, also where the plugin is told it: %s', async (name, value) => {
  const message = `User "${value}" cannot get resource "deployments"`;
  const server = await startServer((_request, response) => {
    response.writeHead(403).end(JSON.stringify({ kind: 'Status', apiVersion: 'v1', message }));
  });
  closing.push(server.close);
  const script = "console.log(JSON.stringify({ status: { token: 't' } }))";
  const exec = { command: process.execPath, args: ['-e', script], env: [{ name, value }] };

  const answer = await connected({ kubeconfig: kubeconfigFor(server.origin, { exec }) }).read(REF, signal);

  expect(answer).toEqual({ kind: 'forbidden', message });
});

test('a new client certificate of a plugin is used for new connections', async () => {
  const server = await serve();
  const kubeconfig = kubeconfigFor(server.origin, { exec: { command: 'login' } });
  const loaded = loadKubeconfig({ kubeconfig, context: null, environment: {}, proxyFor: () => null });
  if (!loaded.ok) throw new Error(loaded.problem.message);
  const given = { cert: 'first', key: 'first' };
  registerCredentialProvider(loaded.value, async () => ({ token: null, expiresAt: null, ...given }));
  const certificate = async (): Promise<unknown> => {
    await fetchApiResponse(loaded.value, buildGetCall('/'), 'test', signal);
    const options: RequestOptions = {};
    await loaded.value.config.applyToHTTPSOptions(options);
    return typeof options.agent === 'object' && 'options' in options.agent ? options.agent.options : null;
  };

  expect(await certificate()).toMatchObject({ cert: 'first', key: 'first' });
  Object.assign(given, { cert: 'second', key: 'second' });
  expect(await certificate()).toMatchObject({ cert: 'second', key: 'second' });
});

describe('a token file', () => {
  test('wins over the token, which is used while the file cannot be read', async () => {
    const server = await serve();
    const tokenFile = join(folder(), 'token');
    const kubeconfig = kubeconfigFor(server.origin, { token: 'spare', tokenFile });
    await connected({ kubeconfig }).read(REF, signal);
    writeFileSync(tokenFile, 'from-file\n');
    await connected({ kubeconfig }).read(REF, signal);

    expect(server.requests.map(({ headers }) => headers.authorization)).toEqual(['Bearer spare', 'Bearer from-file']);
  });

  test.each(['tokenFile', 'client-key', 'client-certificate'])(
    'or another that has the credential itself in the place of a path does not publish it: %s',
    async (name) => {
      const secret = 's3cret'.repeat(2_000);
      const message = await messageFor({ [name]: secret });

      expect(message).toMatch(/unreadable|cannot be read/);
      expect(message).not.toContain('s3cret');
    },
  );
});

test('a run stays in the cluster where it began when another job chooses another context', async () => {
  const accepted = { token: 'new' };
  const [first, second] = [await serve((token) => token === accepted.token), await serve()];
  const path = join(folder(), 'config');
  const content = (token: string, current: string): string =>
    JSON.stringify({
      'current-context': current,
      clusters: [
        { name: 'one', cluster: { server: first.origin } },
        { name: 'two', cluster: { server: second.origin } },
      ],
      users: [{ name: 'u', user: { token } }],
      contexts: ['one', 'two'].map((name) => ({ name, context: { cluster: name, user: 'u' } })),
    });
  writeFileSync(path, content('old', 'one'));
  const cluster = connected({ kubeconfig: path });
  writeFileSync(path, content('new', 'two'));

  expect((await cluster.read(REF, signal)).kind).toBe('ok');
  expect([first.requests.length, second.requests.length]).toEqual([2, 0]);

  writeFileSync(path, kubeconfigFor(second.origin));
  accepted.token = 'newer';

  expect((await cluster.read(REF, signal)).kind).not.toBe('ok');
  expect(second.requests).toEqual([]);
});

test('the log says which cluster it is and who chose it', () => {
  const { chosenBy } = connected({ kubeconfig: kubeconfigFor('https://user:pass@k8s.example/') });

  expect(chosenBy).toBe('cluster https://k8s.example, from the kubeconfig input (context "main")');
});
