import { atInput } from '../../findings/position.ts';
import type { AuthSpec, Cloud } from '../../rollout/model/auth-spec.ts';
import { awsDomains } from '../../util/aws-partitions.ts';
import { isCredentialName } from '../text/credentials.ts';
import { type Reading, scalarOf } from '../text/fields.ts';
import { unquoted } from '../text/quotes.ts';
import { linesOf, type Part, type Report, type ScalarTree } from '../text/tree.ts';
import { listed, suggestion } from '../text/words.ts';
import type { Header } from './prometheus-headers.ts';

/** The authentication settings implied by a managed provider's host name. */
interface CloudHost {
  readonly cloud: Cloud;
  readonly service?: string;
  readonly region?: string;
  readonly resource?: string;
}

/** No digits in the region's words: `monitoring.s3-us-west-2.amazonaws.com` is an S3 bucket that anyone can own. */
const REGION = '[a-z]{2,4}(?:-[a-z]+){1,2}-\\d{1,2}';

/** Service by service, never a whole domain: anybody can rent a server below amazonaws.com, googleapis.com or azure.com. */
const OF_AMAZON: readonly (readonly [service: string, host: RegExp])[] = [
  ['aps', new RegExp(`^aps-workspaces(?:-fips)?\\.(${REGION})\\.(.+)$`)],
  ['monitoring', new RegExp(`^monitoring(?:-fips)?\\.(${REGION})\\.(.+)$`)],
  ['es', new RegExp(`^[a-z0-9-]+\\.(${REGION})\\.es\\.(.+)$`)],
  ['aoss', new RegExp(`^[a-z0-9-]+\\.(${REGION})\\.aoss\\.(.+)$`)],
];

/** `log_analytics_resource_id` in azure-cli-core 2.91.0, azure/cli/core/cloud.py. */
const LOG_ANALYTICS: ReadonlyMap<string, string> = new Map([
  ['api.loganalytics.azure.com', 'api.loganalytics.io'],
  ['api.loganalytics.io', 'api.loganalytics.io'],
  ['api.loganalytics.us', 'api.loganalytics.us'],
  ['api.loganalytics.azure.cn', 'api.loganalytics.azure.cn'],
]);

/** null: not a managed provider, or not HTTPS on the default port. */
const cloudHost = ({ protocol, host }: URL): CloudHost | null => {
  if (protocol !== 'https:') return null;
  if (host === 'monitoring.googleapis.com') return { cloud: 'google' };
  const resource = LOG_ANALYTICS.get(host) ?? /\.(prometheus\.monitor\.azure\.(?:com|us|cn))$/.exec(host)?.[1];
  if (resource !== undefined) return { cloud: 'azure', resource: `https://${resource}` };
  for (const [service, pattern] of OF_AMAZON) {
    const [, region = '', domain = ''] = pattern.exec(host) ?? [];
    if (awsDomains(region).includes(domain)) return { cloud: 'aws', service, region };
  }
  return null;
};

/** The parsed authentication input. Its values are never quoted, because users paste keys here. */
interface AuthWords {
  readonly cloud: Cloud;
  readonly values: ReadonlyMap<string, string>;
}

interface Form {
  readonly fits: (text: string) => boolean;
  readonly expected: string;
}

const form = (pattern: RegExp, expected: string): Form => ({ fits: (text) => pattern.test(text), expected });

/** Traffic to this URL cannot be intercepted. */
const isPrivateWay = ({ protocol, hostname }: URL): boolean =>
  protocol === 'https:' || (protocol === 'http:' && /^(?:localhost|127(?:\.\d+){3}|\[::1\])$/.test(hostname));

const OF_ALL: Readonly<Record<string, Form>> = {
  audience: form(/^[!-~]+$/, 'the audience that the cloud provider trusts'),
  endpoint: {
    fits: (text) => /^\w+:\/\/[^/@?#]+\/?$/.test(text) && URL.canParse(text) && isPrivateWay(new URL(text)),
    expected: '`https://HOST`',
  },
};

const FORMS: Readonly<Record<Cloud, Readonly<Record<string, Form>>>> = {
  aws: {
    role: form(/^arn:aws[a-z-]*:iam::\d{12}:role\/[!-~]+$/, '`arn:aws:iam::ACCOUNT:role/NAME`'),
    region: form(new RegExp(`^${REGION}$`), 'a region such as `eu-west-1`'),
    service: form(/^[a-z][a-z0-9-]{1,30}$/, 'a name such as `aps`, `monitoring` or `es`'),
    expires: {
      fits: (text) => /^\d{4}-.*T.*(?:Z|[+-]\d\d:\d\d)$/.test(text) && !Number.isNaN(Date.parse(text)),
      expected: 'a timestamp such as `2027-01-31T12:00:00Z`',
    },
    ...OF_ALL,
  },
  google: {
    provider: form(
      /^projects\/\d+\/locations\/[\w-]+\/workloadIdentityPools\/[\w-]+\/providers\/[\w-]+$/,
      '`projects/NUMBER/locations/global/workloadIdentityPools/POOL/providers/NAME`',
    ),
    'service-account': form(/^[\w.-]+@[\w.-]+$/, '`NAME@PROJECT.iam.gserviceaccount.com`'),
    ...OF_ALL,
  },
  azure: {
    'client-id': form(/^[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/i, 'the GUID of an application or managed identity'),
    'tenant-id': form(/^[a-z\d][a-z\d.-]+$/i, 'the GUID or domain of a tenant'),
    resource: form(/^[\w.:/-]+$/, 'a URL such as `https://prometheus.monitor.azure.com`'),
    ...OF_ALL,
  },
};

const CLOUDS: ReadonlyMap<string, Cloud> = new Map([
  ['aws', 'aws'],
  ['amazon', 'aws'],
  ['sigv4', 'aws'],
  ['google', 'google'],
  ['gcp', 'google'],
  ['azure', 'azure'],
]);

/** As the clouds' own login actions call them. */
const OTHER_NAMES: ReadonlyMap<string, string> = new Map([
  ['role-to-assume', 'role'],
  ['role-arn', 'role'],
  ['aws-region', 'region'],
  ['workload-identity-provider', 'provider'],
]);

/** `name: value`, as it is copied from a login action, is `name=value`. */
const wordsIn = (tree: ScalarTree): readonly Part[] =>
  linesOf(tree).flatMap(({ text, place }) =>
    text
      .replace(/^(aws|google|azure):(?=\s|$)/i, '$1')
      .replace(/(?<!\S)([\w-]+)(?::(?: +|$)| = )(\S*)/g, '$1=$2')
      .split(/,?\s+|,$/)
      .filter((word) => word !== '')
      .map((word) => ({ text: word, place })),
  );

const problemOf = (cloud: Cloud, name: string, value: string): string | null => {
  const known = Object.keys(FORMS[cloud]);
  const wanted = known.includes(name) ? FORMS[cloud][name] : undefined;
  if (wanted !== undefined && value === '')
    return `\`${name}\` is empty. Check that its secret or variable is available to this job`;
  if (wanted !== undefined) return wanted.fits(value) ? null : `\`${name}\` must be ${wanted.expected}`;
  if (isCredentialName(name))
    return 'This input names an identity and must not contain keys. Pass keys as environment variables of the step';
  return name === ''
    ? `Expected \`NAME=VALUE\` after \`${cloud}\`. Valid names: ${listed(known)}`
    : `Unknown setting for \`${cloud}\`${suggestion(name, known)}`;
};

/** `implied`: the cloud, where its word is left out. null: there are mistakes, and all are reported. */
const readAuthWords = (tree: ScalarTree, implied: Cloud | null, report: Report): AuthWords | null => {
  const words = wordsIn(tree);
  const first = words[0]?.text.toLowerCase() ?? '';
  const cloud = CLOUDS.get(first) ?? (first.includes('=') ? implied : null);
  if (cloud === null) {
    report(tree.place, `The value must start with a cloud provider${suggestion(first, Object.keys(FORMS))}`);
    return null;
  }
  const settings = words.slice(CLOUDS.has(first) ? 1 : 0);
  const values = new Map<string, string>();
  for (const { text, place } of settings) {
    const [, written = '', value = ''] = /^([\w-]+)=(.*)$/.exec(text) ?? [];
    const plain = written.toLowerCase().replaceAll('_', '-');
    const name = OTHER_NAMES.get(plain) ?? plain;
    const wrong = values.has(name) ? `\`${name}\` is set twice` : problemOf(cloud, name, unquoted(value));
    if (wrong === null) values.set(name, unquoted(value));
    else report(place, wrong);
  }
  return values.size === settings.length ? { cloud, values } : null;
};

/**
 * The provider to authenticate to. `service`, `region` and `resource` are defaults, used if neither the host nor the
 * input sets them.
 */
export interface AuthTarget extends Omit<CloudHost, 'cloud'> {
  /** The input that holds its URL. */
  readonly input: string;
  readonly url: string;
  readonly headers?: readonly Header[];
  /**
   * For a provider that always needs authentication. It applies without the input, unless the headers hold
   * credentials.
   */
  readonly cloud?: Cloud;
}

const hasAuthorization = ({ headers = [] }: AuthTarget): boolean =>
  headers.some(([name]) => name.toLowerCase() === 'authorization');

/** Parses the authentication input `name`. null: not set, or already reported. */
export const readAuth = (reading: Reading, name: string, target: AuthTarget): AuthSpec | null => {
  const tree = scalarOf(reading, name);
  const host = cloudHost(new URL(target.url));
  const words =
    tree === null
      ? unwritten(reading, name, target, host)
      : readAuthWords(tree, target.cloud ?? host?.cloud ?? null, reading.report);
  if (words === null) return null;
  const problems = [...addressProblems(reading, words, target, host), ...settingProblems(words)];
  const place = tree?.place ?? reading.given(target.input)?.tree.place ?? atInput(name);
  for (const message of problems) reading.report(place, message);
  return problems.length > 0 ? null : specOf(name, words, { ...target, ...host });
};

const unwritten = (reading: Reading, name: string, target: AuthTarget, host: CloudHost | null): AuthWords | null => {
  if (hasAuthorization(target)) return null;
  if (target.cloud !== undefined) return { cloud: target.cloud, values: new Map() };
  // A domain of OpenSearch may be open to its network.
  if (host !== null && host.service !== 'es')
    reading.warn(
      'provider-auth-missing',
      `The provider in \`${target.input}\` requires authentication. Add \`${name}: ${host.cloud}\``,
    );
  return null;
};

const addressProblems = (
  reading: Reading,
  { cloud }: AuthWords,
  target: AuthTarget,
  host: CloudHost | null,
): readonly string[] => {
  const input = `\`${target.input}\``;
  const other = host?.cloud ?? cloud;
  // An unknown host may be a proxy with its own authentication.
  if (host === null && target.cloud !== undefined && target.cloud !== cloud)
    reading.warn(
      'provider-auth-other-cloud',
      `The provider in ${input} usually requires \`${target.cloud}\` authentication, but \`${cloud}\` is configured`,
    );
  const isChosenByFile = host === null && reading.given(target.input)?.source !== 'input';
  return [
    other !== cloud &&
      `${input} is hosted by \`${other}\`, but \`${cloud}\` authentication is configured. Use \`${other}\``,
    isChosenByFile &&
      `${input} is set in the config file, which a pull request can change, and is not a known \`${cloud}\` endpoint. To send credentials there, set ${input} in the workflow`,
    !isPrivateWay(new URL(target.url)) &&
      `Cloud credentials are never sent over \`http://\`. Use \`https://…\` in ${input}`,
    hasAuthorization(target) &&
      `${input} already has credentials in its URL or \`Authorization\` header. Use only one authentication method`,
  ].filter((message) => message !== false);
};

const settingProblems = ({ values }: AuthWords): readonly string[] =>
  [
    values.has('role') &&
      values.has('expires') &&
      '`expires` only applies to static keys, and `role` credentials are refreshed automatically. Remove `expires`',
    values.has('service-account') &&
      !values.has('provider') &&
      '`service-account` requires `provider`. Set it, or remove both and run google-github-actions/auth in an earlier step',
  ].filter((message) => message !== false);

const specOf = (input: string, { cloud, values }: AuthWords, target: AuthTarget): AuthSpec => {
  const given = (name: string): string | null => values.get(name) ?? null;
  const endpoint = given('endpoint')?.replace(/\/$/, '') ?? null;
  const common = { input, origin: new URL(target.url).origin, audience: given('audience'), endpoint };
  if (cloud === 'google')
    return { ...common, cloud, provider: given('provider'), serviceAccount: given('service-account') };
  if (cloud === 'azure') {
    const resource = given('resource') ?? target.resource ?? 'https://prometheus.monitor.azure.com';
    return { ...common, cloud, clientId: given('client-id'), tenantId: given('tenant-id'), resource };
  }
  const expires = given('expires');
  return {
    ...common,
    cloud,
    role: given('role'),
    region: given('region') ?? target.region ?? null,
    service: given('service') ?? target.service ?? 'aps',
    expiresAt: expires === null ? null : Date.parse(expires),
  };
};
