import type { AgentOptions } from 'node:http';
import { BlockList, isIP } from 'node:net';
import { decodePercentEncoding } from '../../../base/util/percent-encoding.ts';

type Environment = Readonly<Record<string, string | undefined>>;

/**
 * Selects the proxy for a URL from HTTPS_PROXY or HTTP_PROXY (by scheme), ALL_PROXY and NO_PROXY, in upper or lower
 * case. Returns null for a direct connection. Loopback addresses are never proxied, as in Go and in curl's usual
 * settings. The result may contain credentials, so never log it.
 */
export const findProxyForUrl = (url: URL, environment: Environment): string | null => {
  const readVariable = (name: string): string => environment[name.toLowerCase()] ?? environment[name] ?? '';
  const proxy = readVariable(url.protocol === 'https:' ? 'HTTPS_PROXY' : 'HTTP_PROXY') || readVariable('ALL_PROXY');
  if (proxy === '' || isLoopbackUrl(url) || isExcludedByNoProxy(url, readVariable('NO_PROXY'))) return null;
  return proxy.includes('://') ? proxy : `http://${proxy}`;
};

/**
 * Builds the options that make one of Node's agents use the proxy for a URL. Throws if Node would ignore that proxy and
 * connect directly. The agent does not get NO_PROXY, because it ignores CIDR ranges (Node.js 26, lib/internal/http.js,
 * `shouldUseProxy` and `parseProxyConfigFromEnv`).
 */
export const buildAgentProxyOptions = (url: URL, environment: Environment, nodeVersion: string): AgentOptions => {
  const address = findProxyForUrl(url, environment);
  if (address === null) return {};
  const variable = url.protocol === 'https:' ? 'HTTPS_PROXY' : 'HTTP_PROXY';
  const proxy = URL.parse(address);
  if (proxy === null || !/^https?:$/.test(proxy.protocol))
    throw new Error(
      `the proxy is not an http or https URL. Fix ${variable} or ALL_PROXY, or add this host to NO_PROXY`,
    );
  // `proxyEnv` exists since Node.js 24.5.0: https://nodejs.org/api/http.html#built-in-proxy-support
  // Runner 2.328.0 is the first with that version (actions/runner, src/Misc/externals.sh).
  if (nodeVersion.localeCompare('24.5.0', 'en', { numeric: true }) < 0)
    throw new Error(`Node.js ${nodeVersion} cannot use a proxy. Update the runner to 2.328.0, or Node.js to 26`);
  // Node throws on a `%` that starts no escape sequence.
  proxy.username = encodeURIComponent(decodePercentEncoding(proxy.username));
  proxy.password = encodeURIComponent(decodePercentEncoding(proxy.password));
  return { proxyEnv: { [variable]: proxy.href } };
};

const getNormalizedHostname = (url: URL): string => url.hostname.replace(/^\[|\]$/g, '').toLowerCase();

const isLoopbackUrl = (url: URL): boolean => {
  const host = getNormalizedHostname(url);
  return host === 'localhost' || host === '::1' || /^127\.\d+\.\d+\.\d+$/.test(host);
};

const isExcludedByNoProxy = (url: URL, noProxy: string): boolean => {
  const entries = noProxy.toLowerCase().split(/[\s,]+/);
  return entries.some((entry) => entry !== '' && matchesNoProxyEntry(url, entry));
};

/**
 * A NO_PROXY entry is `*`, a CIDR range such as `10.0.0.0/8`, or a host with an optional port. `example.com`,
 * `.example.com` and `*.example.com` all match the domain and its subdomains.
 */
const matchesNoProxyEntry = (url: URL, entry: string): boolean => {
  if (entry === '*') return true;
  const host = getNormalizedHostname(url);
  if (entry.includes('/')) return isInCidrRange(host, entry);
  const hostPortMatch = /^(?<name>\[.+\]|[^:]+)(?::(?<port>\d+))?$/.exec(entry);
  const name = (hostPortMatch?.groups?.['name'] ?? entry).replace(/^\[|\]$/g, '').replace(/^\*?\./, '');
  const port = hostPortMatch?.groups?.['port'];
  if (port !== undefined && port !== (url.port || (url.protocol === 'https:' ? '443' : '80'))) return false;
  return host === name || host.endsWith(`.${name}`);
};

const isInCidrRange = (host: string, cidr: string): boolean => {
  const [address = '', prefixLength = ''] = cidr.split('/');
  const family = isIP(address);
  if (family === 0 || isIP(host) !== family || !/^\d{1,3}$/.test(prefixLength)) return false;
  if (Number(prefixLength) > (family === 4 ? 32 : 128)) return false;
  const type = family === 4 ? 'ipv4' : 'ipv6';
  const network = new BlockList();
  network.addSubnet(address, Number(prefixLength), type);
  return network.check(host, type);
};
