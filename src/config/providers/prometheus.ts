import type { PrometheusSpec } from '../../base/model/providers-spec.ts';
import { type ConfigReader, getScalarInput, getValidInput } from '../reader/fields.ts';
import { isTenantHeader, PEM_CERTIFICATE } from '../text/credentials.ts';
import type { ReportError } from '../text/reporter.ts';
import type { ScalarTree } from '../text/tree.ts';
import { readCloudAuth } from './auth.ts';
import { readProviderAddress, sendsCredentialsUnencrypted } from './prometheus-address.ts';
import { readHeadersInput } from './prometheus-headers.ts';

/**
 * Matches the headers that the API server's proxy consumes itself instead of forwarding to the Service. Sources:
 * kubernetes/kubernetes, staging/src/k8s.io/apiserver/pkg/endpoints/filters/authentication.go and impersonation, and
 * apimachinery/pkg/util/proxy/upgradeaware.go.
 */
export const API_SERVER_CONSUMED_HEADER = /^(?:authorization$|impersonate-|x-remote-)/i;

/** Reads one or more PEM certificates. Only the format is checked here, and the TLS client validates their content. */
export const readCaCertificates = (tree: ScalarTree, report: ReportError): string | null => {
  const text = tree.text.trim();
  if (text.includes('PRIVATE KEY')) {
    report(tree.place, 'The value contains a private key. Pass only certificates');
    return null;
  }
  const rest = text.replace(PEM_CERTIFICATE, '').replace(/^\s*#.*$/gm, '');
  if (text !== '' && text !== rest.trim() && !rest.includes('-----')) return `${text}\n`;
  report(
    tree.place,
    'Invalid PEM. Expected `-----BEGIN CERTIFICATE-----`, base64 data and `-----END CERTIFICATE-----`. Decode a value that is base64 as a whole',
  );
  return null;
};

const LOGIN_INPUT = 'prometheus-login';

const withCloudAuth = (reader: ConfigReader, spec: PrometheusSpec): PrometheusSpec => {
  const { address, headers } = spec;
  if (address.kind === 'url') {
    const login = readCloudAuth(reader, LOGIN_INPUT, { urlInputName: 'prometheus', url: address.url, headers });
    return login === null ? spec : { ...spec, login };
  }
  const tree = getScalarInput(reader, LOGIN_INPUT);
  if (tree !== null)
    reader.report(
      tree.place,
      "Cloud authentication does not work with `service://`, because the API server does not forward credentials. Use the provider's `https://…` URL",
    );
  return spec;
};

/**
 * Reads the `prometheus` input with its headers, CA and login, and reports every error. Returns null if the URL is
 * unset or invalid, or may not receive the headers.
 */
export const readPrometheusSpec = (reader: ConfigReader): PrometheusSpec | null => {
  const { report } = reader;
  const urlInput = reader.getInput('prometheus');
  const addressTree = getScalarInput(reader, 'prometheus');
  const headersTree = getValidInput(reader, 'prometheus-headers');
  const caTree = getScalarInput(reader, 'prometheus-ca');
  const parsedAddress = urlInput === null || addressTree === null ? null : readProviderAddress(addressTree, report);
  const headers = headersTree === null ? [] : (readHeadersInput(headersTree, report) ?? []);
  const ca = caTree === null ? null : readCaCertificates(caTree, report);
  if (parsedAddress === null) {
    const dependentInputs = [headersTree, caTree, getScalarInput(reader, LOGIN_INPUT)].filter((tree) => tree !== null);
    if (urlInput === null && !reader.isPossiblyUnread('prometheus'))
      for (const tree of dependentInputs) report(tree.place, 'This input requires `prometheus`');
    return null;
  }
  const { address, authorization } = parsedAddress;
  if (address.kind === 'service') {
    if (caTree !== null)
      report(caTree.place, 'A custom CA does not work with `service://`, because the API server makes the connection');
    if (headersTree !== null && headers.some(([name]) => API_SERVER_CONSUMED_HEADER.test(name)))
      report(
        headersTree.place,
        "The API server proxies `service://` requests and drops `Authorization` and user identity headers. Others, such as `X-Scope-OrgID`, are forwarded. Use the provider's `https://…` URL",
      );
  }
  const hasDuplicateCredentials =
    authorization !== null && headers.some(([name]) => name.toLowerCase() === 'authorization');
  if (hasDuplicateCredentials && headersTree !== null)
    report(headersTree.place, 'Both the `prometheus` URL and its headers contain credentials. Remove one set');
  const requestHeaders = authorization === null ? headers : [...headers, authorization];
  if (address.kind === 'url' && sendsCredentialsUnencrypted(address.url, requestHeaders)) {
    reader.warn('credentials-over-http', 'Credentials are sent to `prometheus` unencrypted, over `http://`');
  }
  if (urlInput?.source === 'file' && headers.some(([name, value]) => !isTenantHeader(`${name}: ${value}`))) {
    report(
      urlInput.tree.place,
      'A pull request can change this address, so `prometheus-headers` are not sent to it. Move `prometheus` to the step that sets the headers, or pass it as a flag',
      'credentials-to-file-address',
    );
    return null;
  }
  return withCloudAuth(reader, { address, headers: requestHeaders, ca });
};
