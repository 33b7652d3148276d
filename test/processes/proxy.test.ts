import type { IncomingMessage } from 'node:http';
import { createServer, get } from 'node:http';
import type { AddressInfo, Socket } from 'node:net';
import { connect } from 'node:net';
import { describe, expect, test } from 'vitest';
import type { Shop } from '../acceptance/harness/shop.ts';
import { inShop } from '../acceptance/harness/shop.ts';
import { ERRORS_METRIC } from '../sandbox/shop.ts';

interface Proxy {
  readonly url: string;
  /** The `host:port` of each request that the proxy received. */
  readonly asked: string[];
}

/**
 * Runs the body with a corporate proxy that forwards to prometheus.example:9090, and returns 403 for every other host.
 */
const withProxy = async (shop: Shop, body: (proxy: Proxy) => Promise<void>): Promise<void> => {
  const requestedHosts: string[] = [];
  const server = createServer((request, response) => {
    const { host, pathname, search } = new URL(request.url ?? '', 'http://none');
    requestedHosts.push(host);
    if (host !== 'prometheus.example:9090') return void response.writeHead(403).end();
    get(`${shop.prometheus.url}${pathname}${search}`, (upstreamResponse) => {
      response.writeHead(upstreamResponse.statusCode ?? 502, upstreamResponse.headers);
      upstreamResponse.pipe(response);
    }).on('error', () => response.writeHead(502).end());
  });
  server.on('connect', ({ url = '' }: IncomingMessage, socket: Socket) => {
    requestedHosts.push(url);
    if (url !== 'prometheus.example:9090') return void socket.end('HTTP/1.1 403 Forbidden\r\n\r\n');
    const upstream = connect(Number(new URL(shop.prometheus.url).port), '127.0.0.1', () => {
      socket.write('HTTP/1.1 200 Connection established\r\n\r\n');
      upstream.pipe(socket).pipe(upstream);
    });
    upstream.on('error', () => socket.destroy());
    socket.on('error', () => upstream.destroy());
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  try {
    await body({ url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, asked: requestedHosts });
  } finally {
    server.closeAllConnections();
    server.close();
  }
};

const PLAN_INPUTS = { command: 'plan', metrics: ERRORS_METRIC };

describe.concurrent('an HTTP proxy', () => {
  test(
    'uses the proxy for the metrics provider, but not for a cluster on localhost',
    inShop({ rps: 100 }, (shop) =>
      withProxy(shop, async ({ url, asked: requestedHosts }) => {
        const release = await shop.release(
          { ...PLAN_INPUTS, prometheus: 'http://prometheus.example:9090' },
          { env: { HTTP_PROXY: url, HTTPS_PROXY: url } },
        );

        expect(release.outputs, release.stdout).toMatchObject({ status: 'planned' });
        expect(new Set(requestedHosts)).toEqual(new Set(['prometheus.example:9090']));
      }),
    ),
  );

  test(
    'tunnels HTTPS through the proxy, and reports `metrics-unreachable` if the proxy refuses',
    inShop({}, (shop) =>
      withProxy(shop, async ({ url, asked: requestedHosts }) => {
        const release = await shop.release(
          { ...PLAN_INPUTS, prometheus: 'https://prometheus.example' },
          { env: { HTTPS_PROXY: url } },
        );

        expect(release.outputs).toMatchObject({ status: 'rejected', 'reason-code': 'metrics-unreachable' });
        expect(new Set(requestedHosts)).toEqual(new Set(['prometheus.example:443']));
      }),
    ),
  );

  test(
    'bypasses the proxy for hosts in NO_PROXY',
    inShop({}, (shop) =>
      withProxy(shop, async ({ url, asked: requestedHosts }) => {
        const release = await shop.release(
          { ...PLAN_INPUTS, prometheus: 'http://prometheus.invalid:9090' },
          { env: { HTTP_PROXY: url, NO_PROXY: 'intern.example, .invalid' } },
        );

        expect(release.outputs).toMatchObject({ status: 'rejected', 'reason-code': 'metrics-unreachable' });
        expect(requestedHosts).toEqual([]);
      }),
    ),
  );
});
