import { describe, expect, test } from 'vitest';
import { findProxyForUrl } from '../../../src/adapters/system/http/proxy.ts';

const HTTPS_PROXY_ENVIRONMENT = { HTTPS_PROXY: 'http://proxy.example:3128' };
const findProxy = (url: string, environment: Record<string, string>): string | null =>
  findProxyForUrl(new URL(url), environment);

describe('findProxyForUrl', () => {
  test.each<[string, string, Record<string, string>, string | null]>([
    [
      'comes from the variable for its scheme',
      'https://a.example',
      HTTPS_PROXY_ENVIRONMENT,
      'http://proxy.example:3128',
    ],
    ['is not taken from another scheme’s variable', 'http://a.example', HTTPS_PROXY_ENVIRONMENT, null],
    ['may come from a lower-case variable', 'http://a.example', { http_proxy: 'http://p:1' }, 'http://p:1'],
    ['may lack its scheme', 'https://a.example', { HTTPS_PROXY: 'p:1' }, 'http://p:1'],
    ['may come from ALL_PROXY', 'https://a.example', { ALL_PROXY: 'http://p:1' }, 'http://p:1'],
    ['is not used for 127.0.0.1', 'https://127.0.0.1:6443', HTTPS_PROXY_ENVIRONMENT, null],
    ['is not used for localhost', 'https://localhost:6443', HTTPS_PROXY_ENVIRONMENT, null],
  ])('the proxy for a URL %s', (_name, url, environment, expected) => {
    expect(findProxy(url, environment)).toBe(expected);
  });

  test.each<[string, string, boolean]>([
    ['*', 'https://a.example', true],
    ['a.example', 'https://a.example', true],
    ['example', 'https://a.example', true],
    ['ample', 'https://a.example', false],
    ['.example', 'https://a.example', true],
    ['*.example', 'https://a.example', true],
    ['b.example, a.example', 'https://a.example', true],
    ['A.Example', 'https://a.example', true],
    ['a.example:8443', 'https://a.example:8443', true],
    ['a.example:8443', 'https://a.example', false],
    ['a.example:443', 'https://a.example', true],
    ['10.0.0.0/8', 'https://10.1.2.3:6443', true],
    ['10.0.0.0/8', 'https://11.1.2.3:6443', false],
    ['10.0.0.0/99', 'https://10.1.2.3', false],
    ['10.1.2.3', 'https://10.1.2.3', true],
    ['[fd00::1]', 'https://[fd00::1]:6443', true],
    ['fd00::/8', 'https://[fd00::1]:6443', true],
    ['', 'https://a.example', false],
  ])('with NO_PROXY=%s, the URL %s bypasses the proxy: %s', (noProxy, url, isExempt) => {
    expect(findProxy(url, { ...HTTPS_PROXY_ENVIRONMENT, NO_PROXY: noProxy }) === null).toBe(isExempt);
  });
});
