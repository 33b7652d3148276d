import { spawn } from 'node:child_process';
import type { AddressInfo } from 'node:net';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { afterEach, describe, expect, test } from 'vitest';
import { type ScriptedGitHub, startScriptedGitHub } from './server.ts';

const servers: ScriptedGitHub[] = [];

afterEach(async () => {
  await Promise.all(servers.splice(0).map((server) => server.close()));
});

/** Calls GitHub from a child process, because the HTTP library reads the proxy variables only when it is loaded. */
const callGitHubInChildProcess = (apiUrl: string, environment: Record<string, string>): Promise<string> => {
  const clientModuleUrl = pathToFileURL(join(process.cwd(), 'src/adapters/github/client.ts')).href;
  const script = `const { createGitHubClient } = await import(${JSON.stringify(clientModuleUrl)});
    const answer = await createGitHubClient({ token: 't', apiUrl: ${JSON.stringify(apiUrl)}, timeoutMs: 5000, retryMs: 1 }).call('GET /user', {});
    process.stdout.write(JSON.stringify(answer));`;
  return new Promise((resolve, reject) => {
    const child = spawn(process.execPath, ['--input-type=module', '-e', script], {
      env: { PATH: process.env['PATH'], GITHUB_API_URL: apiUrl, ...environment },
    });
    let output = '';
    child.stdout.on('data', (chunk) => {
      output += String(chunk);
    });
    child.on('error', reject);
    child.on('close', () => resolve(output));
  });
};

describe('GitHub behind a proxy', () => {
  test('sends GitHub requests through HTTPS_PROXY', async () => {
    const requestLines: string[] = [];
    const proxy = createServer((socket) => {
      socket.on('error', () => {});
      socket.once('data', (chunk) => {
        requestLines.push(String(chunk).split('\r\n')[0] ?? '');
        socket.end('HTTP/1.1 502 Bad Gateway\r\n\r\n');
      });
    });
    await new Promise<void>((resolve) => proxy.listen(0, '127.0.0.1', resolve));
    const address = `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`;

    const output = await callGitHubInChildProcess('https://github.example.invalid/api/v3', { HTTPS_PROXY: address });
    await new Promise((resolve) => proxy.close(resolve));

    expect(requestLines[0]).toBe('CONNECT github.example.invalid:443 HTTP/1.1');
    expect(JSON.parse(output)).toMatchObject({ ok: false, problem: { kind: 'unreachable' } });
  });

  test('bypasses the proxy for a host in NO_PROXY, and keeps the base path of GITHUB_API_URL', async () => {
    const server = await startScriptedGitHub(() => ({ status: 200, body: { login: 'me' } }));
    servers.push(server);

    const output = await callGitHubInChildProcess(`${server.url}/api/v3`, {
      HTTP_PROXY: 'http://127.0.0.1:1',
      NO_PROXY: '127.0.0.1',
    });

    expect(JSON.parse(output)).toEqual({ ok: true, value: { login: 'me' } });
    expect(server.calls[0]?.path).toBe('/api/v3/user');
    expect(server.calls[0]?.headers['authorization']).toBe('token t');
  });
});
