import type { AuthSpec, Cloud } from '../../base/model/auth-spec.ts';
import { getAwsEndpointDomains } from '../../base/util/aws-partitions.ts';
import type { InputName } from '../inputs/inputs.ts';
import { type ConfigReader, getScalarInput, locateInput } from '../reader/fields.ts';
import { isCredentialName } from '../text/credentials.ts';
import type { ReportError } from '../text/reporter.ts';
import { type ScalarTree, splitIntoLines, type TextPart } from '../text/tree.ts';
import { formatBacktickList, suggestClosestName } from '../text/words.ts';
import type { Header } from './prometheus-headers.ts';

/** The authentication settings implied by a managed provider's host name. */
interface CloudHost {
  readonly cloud: Cloud;
  readonly signingService?: string;
  readonly region?: string;
  readonly resource?: string;
}

/**
 * Matches an AWS region name. Digits are only allowed at the end, so that the S3 bucket host
 * `monitoring.s3-us-west-2.amazonaws.com`, which anyone can own, does not match.
 */
const AWS_REGION_PATTERN = '[a-z]{2,4}(?:-[a-z]+){1,2}-\\d{1,2}';

/**
 * The host name patterns of the AWS services that can be metrics providers. A whole domain is never trusted with
 * credentials, because anyone can get a host under amazonaws.com, googleapis.com or azure.com.
 */
const AWS_SERVICE_HOSTS: readonly (readonly [service: string, host: RegExp])[] = [
  ['aps', new RegExp(`^aps-workspaces(?:-fips)?\\.(${AWS_REGION_PATTERN})\\.(.+)$`)],
  ['monitoring', new RegExp(`^monitoring(?:-fips)?\\.(${AWS_REGION_PATTERN})\\.(.+)$`)],
  ['es', new RegExp(`^[a-z0-9-]+\\.(${AWS_REGION_PATTERN})\\.es\\.(.+)$`)],
  ['aoss', new RegExp(`^[a-z0-9-]+\\.(${AWS_REGION_PATTERN})\\.aoss\\.(.+)$`)],
];

/**
 * Maps each Azure Log Analytics host to its token resource. Source: `log_analytics_resource_id` in azure-cli-core
 * 2.91.0, azure/cli/core/cloud.py.
 */
const LOG_ANALYTICS_RESOURCE_BY_HOST: ReadonlyMap<string, string> = new Map([
  ['api.loganalytics.azure.com', 'api.loganalytics.io'],
  ['api.loganalytics.io', 'api.loganalytics.io'],
  ['api.loganalytics.us', 'api.loganalytics.us'],
  ['api.loganalytics.azure.cn', 'api.loganalytics.azure.cn'],
]);

/**
 * Detects a managed metrics provider from its URL. Returns null for an unknown host, or if the URL is not HTTPS on the
 * default port.
 */
const detectCloudFromHost = ({ protocol, host }: URL): CloudHost | null => {
  if (protocol !== 'https:') return null;
  if (host === 'monitoring.googleapis.com') return { cloud: 'google' };
  const resource =
    LOG_ANALYTICS_RESOURCE_BY_HOST.get(host) ?? /\.(prometheus\.monitor\.azure\.(?:com|us|cn))$/.exec(host)?.[1];
  if (resource !== undefined) return { cloud: 'azure', resource: `https://${resource}` };
  for (const [signingService, pattern] of AWS_SERVICE_HOSTS) {
    const [, region = '', domain = ''] = pattern.exec(host) ?? [];
    if (getAwsEndpointDomains(region).includes(domain)) return { cloud: 'aws', signingService, region };
  }
  return null;
};

/**
 * The parsed `prometheus-login` or `store-login` input. Its values are never quoted in messages, because users paste
 * keys there by mistake.
 */
interface CloudAuthSettings {
  readonly cloud: Cloud;
  readonly values: ReadonlyMap<string, string>;
}

interface SettingFormat {
  readonly isValid: (text: string) => boolean;
  readonly expectedFormat: string;
}

const defineSettingFormat = (pattern: RegExp, expectedFormat: string): SettingFormat => ({
  isValid: (text) => pattern.test(text),
  expectedFormat,
});

/** Returns true if credentials sent to this URL cannot be intercepted on the network. */
const isHttpsOrLoopback = ({ protocol, hostname }: URL): boolean =>
  protocol === 'https:' || (protocol === 'http:' && /^(?:localhost|127(?:\.\d+){3}|\[::1\])$/.test(hostname));

const COMMON_SETTING_FORMATS: Readonly<Record<string, SettingFormat>> = {
  audience: defineSettingFormat(/^[!-~]+$/, 'the audience that the cloud provider trusts'),
  endpoint: {
    isValid: (text) => /^\w+:\/\/[^/@?#]+\/?$/.test(text) && URL.canParse(text) && isHttpsOrLoopback(new URL(text)),
    expectedFormat: '`https://HOST`',
  },
};

const SETTING_FORMATS_BY_CLOUD: Readonly<Record<Cloud, Readonly<Record<string, SettingFormat>>>> = {
  aws: {
    role: defineSettingFormat(/^arn:aws[a-z-]*:iam::\d{12}:role\/[!-~]+$/, '`arn:aws:iam::ACCOUNT:role/NAME`'),
    region: defineSettingFormat(new RegExp(`^${AWS_REGION_PATTERN}$`), 'a region such as `eu-west-1`'),
    service: defineSettingFormat(/^[a-z][a-z0-9-]{1,30}$/, 'a name such as `aps`, `monitoring` or `es`'),
    expires: {
      isValid: (text) => /^\d{4}-.*T.*(?:Z|[+-]\d\d:\d\d)$/.test(text) && !Number.isNaN(Date.parse(text)),
      expectedFormat: 'a timestamp such as `2027-01-31T12:00:00Z`',
    },
    ...COMMON_SETTING_FORMATS,
  },
  google: {
    provider: defineSettingFormat(
      /^projects\/\d+\/locations\/[\w-]+\/workloadIdentityPools\/[\w-]+\/providers\/[\w-]+$/,
      '`projects/NUMBER/locations/global/workloadIdentityPools/POOL/providers/NAME`',
    ),
    'service-account': defineSettingFormat(/^[\w.-]+@[\w.-]+$/, '`NAME@PROJECT.iam.gserviceaccount.com`'),
    ...COMMON_SETTING_FORMATS,
  },
  azure: {
    'client-id': defineSettingFormat(
      /^[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/i,
      'the GUID of an application or managed identity',
    ),
    'tenant-id': defineSettingFormat(/^[a-z\d][a-z\d.-]+$/i, 'the GUID or domain of a tenant'),
    resource: defineSettingFormat(/^[\w.:/-]+$/, 'a URL such as `https://prometheus.monitor.azure.com`'),
    ...COMMON_SETTING_FORMATS,
  },
};

const CLOUDS: readonly Cloud[] = ['aws', 'google', 'azure'];

/** Splits a login input into words. A setting is written as `name=value` or `name: value`, and becomes the former. */
const tokeniseLoginInput = (tree: ScalarTree): readonly TextPart[] =>
  splitIntoLines(tree).flatMap(({ text, place }) =>
    text
      .replace(/(?<!\S)([\w-]+):(?: +|$)/g, '$1=')
      .split(/\s+/)
      .map((word) => ({ text: word, place })),
  );

const findAuthSettingProblem = (cloud: Cloud, name: string, value: string): string | null => {
  const validNames = Object.keys(SETTING_FORMATS_BY_CLOUD[cloud]);
  const format = validNames.includes(name) ? SETTING_FORMATS_BY_CLOUD[cloud][name] : undefined;
  if (format !== undefined && value === '')
    return `\`${name}\` is empty. Check that its secret or variable is available to this run`;
  if (format !== undefined && /^["']|,$/.test(value))
    return `\`${name}\` has quotes or a comma. Write \`NAME=VALUE\`, with a space between settings`;
  if (format !== undefined) return format.isValid(value) ? null : `\`${name}\` must be ${format.expectedFormat}`;
  if (isCredentialName(name))
    return 'This input names an identity and must not contain keys. Pass keys as environment variables';
  return name === ''
    ? `Expected \`NAME=VALUE\` after \`${cloud}\`. Valid names: ${formatBacktickList(validNames)}`
    : `Unknown setting for \`${cloud}\`${suggestClosestName(name, validNames)}`;
};

/** Parses a login input such as `aws role=…`. Reports every error, and returns null if there is any. */
const parseCloudAuthSettings = (tree: ScalarTree, report: ReportError): CloudAuthSettings | null => {
  const [firstWord, ...settings] = tokeniseLoginInput(tree);
  const cloud = CLOUDS.find((name) => name === firstWord?.text);
  if (cloud === undefined) {
    const advice = suggestClosestName(firstWord?.text ?? '', CLOUDS);
    report(tree.place, `The value must start with a cloud provider, as in \`aws role=ARN\`${advice}`);
    return null;
  }
  const values = new Map<string, string>();
  for (const { text, place } of settings) {
    const [, name = '', value = ''] = /^([\w-]+)=(.*)$/.exec(text) ?? [];
    const error = values.has(name) ? `\`${name}\` is set twice` : findAuthSettingProblem(cloud, name, value);
    if (error === null) values.set(name, value);
    else report(place, error);
  }
  return values.size === settings.length ? { cloud, values } : null;
};

/**
 * The metrics provider to authenticate to. `signingService`, `region` and `resource` are defaults, used if neither the
 * host name nor the login input sets them.
 */
export interface AuthTarget extends Omit<CloudHost, 'cloud'> {
  /** The name of the input that holds the metrics provider's URL. */
  readonly urlInputName: InputName;
  readonly url: string;
  readonly headers?: readonly Header[];
  /**
   * The cloud whose credentials this metrics provider requires, if any. They are used even without a login input such
   * as `store-login`, unless an `Authorization` header is set.
   */
  readonly cloud?: Cloud;
}

const hasAuthorizationHeader = ({ headers = [] }: AuthTarget): boolean =>
  headers.some(([name]) => name.toLowerCase() === 'authorization');

/**
 * Reads a login input such as `prometheus-login`. Returns null if no cloud authentication applies, or if the input is
 * invalid, which is reported.
 */
export const readCloudAuth = (reader: ConfigReader, name: InputName, target: AuthTarget): AuthSpec | null => {
  const tree = getScalarInput(reader, name);
  const host = detectCloudFromHost(new URL(target.url));
  let authSettings: CloudAuthSettings | null;
  if (tree === null) authSettings = resolveDefaultCloudAuth(reader, name, target, host);
  else authSettings = parseCloudAuthSettings(tree, reader.report);
  if (authSettings === null) return null;
  const problems = [
    ...listCloudAuthEndpointProblems(reader, authSettings, target, host),
    ...listAuthSettingConflicts(authSettings),
  ];
  const place = tree?.place ?? reader.getInput(target.urlInputName)?.tree.place ?? locateInput(reader, name);
  for (const message of problems) reader.report(place, message);
  return problems.length > 0 ? null : buildAuthSpec(name, authSettings, { ...target, ...host });
};

const resolveDefaultCloudAuth = (
  reader: ConfigReader,
  name: InputName,
  target: AuthTarget,
  host: CloudHost | null,
): CloudAuthSettings | null => {
  if (hasAuthorizationHeader(target)) return null;
  if (target.cloud !== undefined) return { cloud: target.cloud, values: new Map() };
  // An Amazon OpenSearch domain gets no warning about missing authentication, because it may allow unauthenticated
  // access from its own network.
  if (host !== null && host.signingService !== 'es')
    reader.warn(
      'provider-auth-missing',
      `The provider in \`${target.urlInputName}\` requires authentication. Add \`${name}: ${host.cloud}\``,
    );
  return null;
};

const listCloudAuthEndpointProblems = (
  reader: ConfigReader,
  { cloud }: CloudAuthSettings,
  target: AuthTarget,
  host: CloudHost | null,
): readonly string[] => {
  const input = `\`${target.urlInputName}\``;
  const hostCloud = host?.cloud ?? cloud;
  // A login input for a different cloud than the metrics provider usually needs is only a warning if the host is
  // unknown. The host may be a proxy with its own authentication.
  if (host === null && target.cloud !== undefined && target.cloud !== cloud)
    reader.warn(
      'provider-auth-other-cloud',
      `The provider in ${input} usually requires \`${target.cloud}\` authentication, but \`${cloud}\` is configured`,
    );
  const isChosenByFile = host === null && reader.getInput(target.urlInputName)?.source !== 'input';
  const problems: string[] = [];
  if (hostCloud !== cloud)
    problems.push(
      `${input} is hosted by \`${hostCloud}\`, but \`${cloud}\` authentication is configured. Use \`${hostCloud}\``,
    );
  if (isChosenByFile)
    problems.push(
      `${input} is set in the config file, which a pull request can change, and is not a known \`${cloud}\` endpoint. To send credentials there, set ${input} as an input or flag`,
    );
  if (!isHttpsOrLoopback(new URL(target.url)))
    problems.push(`Cloud credentials are never sent over \`http://\`. Use \`https://…\` in ${input}`);
  if (hasAuthorizationHeader(target))
    problems.push(
      `${input} already has credentials in its URL or \`Authorization\` header. Use only one authentication method`,
    );
  return problems;
};

const listAuthSettingConflicts = ({ values }: CloudAuthSettings): readonly string[] => {
  const problems: string[] = [];
  if (values.has('role') && values.has('expires'))
    problems.push(
      '`expires` only applies to static keys, and `role` credentials are refreshed automatically. Remove `expires`',
    );
  if (values.has('service-account') && !values.has('provider'))
    problems.push(
      '`service-account` requires `provider`. Set it, or remove both and run google-github-actions/auth first',
    );
  return problems;
};

const buildAuthSpec = (inputName: string, { cloud, values }: CloudAuthSettings, target: AuthTarget): AuthSpec => {
  const getSetting = (name: string): string | null => values.get(name) ?? null;
  const tokenServiceOrigin = getSetting('endpoint')?.replace(/\/$/, '') ?? null;
  const commonFields = {
    inputName,
    providerOrigin: new URL(target.url).origin,
    audience: getSetting('audience'),
    tokenServiceOrigin,
  };
  if (cloud === 'google')
    return {
      ...commonFields,
      cloud,
      identityProvider: getSetting('provider'),
      serviceAccount: getSetting('service-account'),
    };
  if (cloud === 'azure') {
    const resource = getSetting('resource') ?? target.resource ?? 'https://prometheus.monitor.azure.com';
    return { ...commonFields, cloud, clientId: getSetting('client-id'), tenantId: getSetting('tenant-id'), resource };
  }
  const expires = getSetting('expires');
  return {
    ...commonFields,
    cloud,
    roleArn: getSetting('role'),
    region: getSetting('region') ?? target.region ?? null,
    signingService: getSetting('service') ?? target.signingService ?? 'aps',
    expiresAt: expires === null ? null : Date.parse(expires),
  };
};
