import { atInput } from '../../findings/position.ts';
import type { AuthSpec, Cloud } from '../../rollout/model/auth-spec.ts';
import { type AuthWords, isPrivateWay, readAuthWords } from '../hints/auth-names.ts';
import { type Reading, scalarOf } from '../text/fields.ts';
import { type CloudHost, cloudHost } from './cloud-hosts.ts';
import type { Header } from './prometheus-headers.ts';

/** The store that a login is for. `service`, `region` and `resource` apply where neither its host nor the login tells. */
export interface AuthTarget extends Omit<CloudHost, 'cloud'> {
  /** The input that has its address. */
  readonly input: string;
  readonly url: string;
  readonly headers?: readonly Header[];
  /** Of a store that always needs a login: it applies without the input too, unless the headers hold credentials. */
  readonly cloud?: Cloud;
}

const hasAuthorization = ({ headers = [] }: AuthTarget): boolean =>
  headers.some(([name]) => name.toLowerCase() === 'authorization');

/** The login in the input `name`; null: there is none, or its mistakes are reported. */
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
      `the store in \`${target.input}\` asks for a login: add \`${name}: ${host.cloud}\``,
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
  // An address that we do not know may be a proxy with a login of its own.
  if (host === null && target.cloud !== undefined && target.cloud !== cloud)
    reading.warn(
      'provider-auth-other-cloud',
      `the provider in ${input} usually needs a login to \`${target.cloud}\`, and this one is to \`${cloud}\``,
    );
  const isChosenByFile = host === null && reading.given(target.input)?.source !== 'input';
  return [
    other !== cloud && `${input} is a store of \`${other}\`, and this logs in to \`${cloud}\`; write \`${other}\``,
    isChosenByFile &&
      `${input} stands in the config file, which a pull request can change, and is no store of \`${cloud}\` itself; to send the credentials there, give ${input} as an input of the step`,
    !isPrivateWay(new URL(target.url)) &&
      `the credentials of a cloud are not sent over plain \`http://\`; write \`https://…\` in ${input}`,
    hasAuthorization(target) &&
      `${input} has credentials already, in its URL or in \`Authorization\`; give one of the two`,
  ].filter((message) => message !== false);
};

const settingProblems = ({ values }: AuthWords): readonly string[] =>
  [
    values.has('role') && values.has('expires') && '`expires` is for keys of the job; leave it out: `role` is renewed',
    values.has('service-account') &&
      !values.has('provider') &&
      '`service-account` needs `provider`; or leave both to google-github-actions/auth in a step before',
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
