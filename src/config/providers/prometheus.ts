import type { PrometheusSpec } from '../../rollout/model/providers-spec.ts';
import { CERTIFICATE } from '../text/credentials.ts';
import { type Reading, scalarOf, soundOf } from '../text/fields.ts';
import type { Report, ScalarTree } from '../text/tree.ts';
import { readAuth } from './auth.ts';
import { goesInClear, readAddress } from './prometheus-address.ts';
import { readHeaders } from './prometheus-headers.ts';

/**
 * What the API server reads itself: kubernetes/kubernetes, staging/src/k8s.io/apiserver/pkg/endpoints/filters/authentication.go
 * and impersonation. The rest is copied to the Service: apimachinery/pkg/util/proxy/upgradeaware.go.
 */
export const KEPT = /^(?:authorization$|impersonate-|x-remote-)/i;

/** As a kubeconfig and many a secret have it. */
const decoded = (text: string): string => {
  const inner = /^[A-Za-z0-9+/=\s]+$/.test(text) ? Buffer.from(text, 'base64').toString('latin1').trim() : '';
  return inner.startsWith('-----BEGIN') ? inner : text;
};

/** One or more certificates. Whether they are valid is for the client that uses them. */
export const readCertificates = (tree: ScalarTree, report: Report): string | null => {
  const text = decoded(tree.text.trim());
  if (text.includes('PRIVATE KEY')) {
    report(tree.place, 'The value contains a private key. Pass only certificates');
    return null;
  }
  const rest = text.replace(CERTIFICATE, '').replace(/^\s*#.*$/gm, '');
  if (text !== '' && text !== rest.trim() && !rest.includes('-----')) return `${text}\n`;
  report(
    tree.place,
    'Invalid PEM. Expected `-----BEGIN CERTIFICATE-----`, base64 data and `-----END CERTIFICATE-----`',
  );
  return null;
};

const LOGIN = 'prometheus-login';

const withLogin = (reading: Reading, spec: PrometheusSpec): PrometheusSpec => {
  const { address, headers } = spec;
  if (address.kind === 'url') {
    const login = readAuth(reading, LOGIN, { input: 'prometheus', url: address.url, headers });
    return login === null ? spec : { ...spec, login };
  }
  const tree = scalarOf(reading, LOGIN);
  if (tree !== null)
    reading.report(
      tree.place,
      "Cloud authentication does not work with `service://`, because the API server does not forward credentials. Use the provider's `https://…` URL",
    );
  return spec;
};

/** The source that is given, or null; every mistake is reported. */
export const prometheusOf = (reading: Reading): PrometheusSpec | null => {
  const { report } = reading;
  const given = reading.given('prometheus');
  const addressTree = scalarOf(reading, 'prometheus');
  const headersTree = soundOf(reading, 'prometheus-headers');
  const caTree = scalarOf(reading, 'prometheus-ca');
  const read = given === null || addressTree === null ? null : readAddress(addressTree, report);
  const headers = headersTree === null ? [] : (readHeaders(headersTree, report) ?? []);
  const ca = caTree === null ? null : readCertificates(caTree, report);
  if (read === null) {
    const lonely = [headersTree, caTree, scalarOf(reading, LOGIN)].filter((tree) => tree !== null);
    if (given === null && !reading.unread('prometheus'))
      for (const tree of lonely) report(tree.place, 'This input requires `prometheus`');
    return null;
  }
  const { address, authorization } = read;
  if (address.kind === 'service') {
    if (caTree !== null)
      report(caTree.place, 'A custom CA does not work with `service://`, because the API server makes the connection');
    if (headersTree !== null && headers.some(([name]) => KEPT.test(name)))
      report(
        headersTree.place,
        "The API server proxies `service://` requests and drops `Authorization` and user identity headers. Others, such as `X-Scope-OrgID`, are forwarded. Use the provider's `https://…` URL",
      );
  }
  const twice = authorization !== null && headers.some(([name]) => name.toLowerCase() === 'authorization');
  if (twice && headersTree !== null)
    report(headersTree.place, 'Both the `prometheus` URL and its headers contain credentials. Remove one set');
  const sent = authorization === null ? headers : [...headers, authorization];
  if (address.kind === 'url' && goesInClear(address.url, sent)) {
    reading.warn('credentials-over-http', 'Credentials are sent to `prometheus` unencrypted, over `http://`');
  }
  // A warning, not an error as for other providers, because the first release allowed it.
  if (address.kind === 'url' && given?.source === 'file' && headers.length > 0)
    reading.warn(
      'credentials-to-file-address',
      '`prometheus-headers` are sent to a URL from the config file, which a pull request can change. Set `prometheus` in the workflow',
    );
  return withLogin(reading, { address, headers: sent, ca });
};
