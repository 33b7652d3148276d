import { type IncomingMessage, request as requestHttp } from 'node:http';
import { request as requestHttps } from 'node:https';
import { decodePercentEncoding } from '../../../base/util/percent-encoding.ts';

export interface RawHttpRequest {
  readonly method: string;
  readonly body: string | Buffer | null;
  readonly url: URL;
  readonly headers: readonly (readonly [name: string, value: string])[];
  readonly maxResponseBytes: number;
  readonly signal: AbortSignal;
}

export interface RawHttpResponse {
  readonly status: number;
  readonly body: string;
  readonly retryAfter: string | null;
}

/**
 * The error `type` for a response that is too large. It matches node-fetch's, so that proxied and direct requests
 * report this failure alike.
 */
const TOO_LARGE_ERROR_TYPE = 'max-size';

/**
 * Requests an `http://` URL through a proxy, with the whole URL in the request line:
 * https://www.rfc-editor.org/rfc/rfc9112#name-absolute-form. CONNECT tunnels are meant for TLS, and many proxies refuse
 * a tunnel to any other port.
 */
export const fetchThroughProxy = async (proxy: string, request: RawHttpRequest): Promise<RawHttpResponse> => {
  const response = await sendProxyRequest(new URL(proxy), request);
  const chunks: Buffer[] = [];
  let size = 0;
  for await (const chunk of response) {
    chunks.push(chunk);
    size += chunk.length;
    if (size > request.maxResponseBytes)
      throw Object.assign(new Error('the response is too large'), { type: TOO_LARGE_ERROR_TYPE });
  }
  return {
    status: response.statusCode ?? 0,
    body: Buffer.concat(chunks).toString('utf8'),
    retryAfter: response.headers['retry-after'] ?? null,
  };
};

const sendProxyRequest = (
  proxy: URL,
  { method, body, url, headers, signal }: RawHttpRequest,
): Promise<IncomingMessage> => {
  const credentials = `${decodePercentEncoding(proxy.username)}:${decodePercentEncoding(proxy.password)}`;
  const authorization =
    credentials === ':' ? {} : { 'proxy-authorization': `Basic ${Buffer.from(credentials).toString('base64')}` };
  const options = {
    host: proxy.hostname.replace(/^\[|\]$/g, ''),
    port: proxy.port || (proxy.protocol === 'https:' ? 443 : 80),
    method,
    path: url.href,
    headers: { ...Object.fromEntries(headers), host: url.host, ...authorization },
    signal,
  };
  return new Promise((resolve, reject) => {
    const request = (proxy.protocol === 'https:' ? requestHttps : requestHttp)(options, resolve);
    request.on('error', reject);
    request.end(body ?? undefined);
  });
};
