import type { Cloud } from '../../rollout/model/auth-spec.ts';
import { REGION } from '../providers/cloud-hosts.ts';
import { isCredentialName } from '../text/credentials.ts';
import { unquoted } from '../text/quotes.ts';
import { linesOf, type Part, type Report, type ScalarTree } from '../text/tree.ts';
import { listed, suggestion } from '../text/words.ts';

/** A login as it was written. No value of it is ever quoted: people put keys where a login is asked for. */
export interface AuthWords {
  readonly cloud: Cloud;
  readonly values: ReadonlyMap<string, string>;
}

interface Form {
  readonly fits: (text: string) => boolean;
  readonly expected: string;
}

const form = (pattern: RegExp, expected: string): Form => ({ fits: (text) => pattern.test(text), expected });

/** Nobody on the way can read what is sent there. */
export const isPrivateWay = ({ protocol, hostname }: URL): boolean =>
  protocol === 'https:' || (protocol === 'http:' && /^(?:localhost|127(?:\.\d+){3}|\[::1\])$/.test(hostname));

const OF_ALL: Readonly<Record<string, Form>> = {
  audience: form(/^[!-~]+$/, 'the audience that the cloud trusts'),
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
      expected: 'a time such as `2027-01-31T12:00:00Z`',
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
    resource: form(/^[\w.:/-]+$/, 'an address such as `https://prometheus.monitor.azure.com`'),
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
  if (wanted !== undefined && value === '') return `\`${name}\` is empty; is its secret or variable set for this job?`;
  if (wanted !== undefined) return wanted.fits(value) ? null : `\`${name}\` must be ${wanted.expected}`;
  if (isCredentialName(name))
    return 'a login names an identity and holds no key; keys are taken from the environment of the step';
  return name === ''
    ? `write \`NAME=VALUE\` behind \`${cloud}\`, with one of ${listed(known)}`
    : `\`${cloud}\` has no such setting${suggestion(name, known)}`;
};

/** `implied`: the cloud, where its word is left out. null: there are mistakes, and all are reported. */
export const readAuthWords = (tree: ScalarTree, implied: Cloud | null, report: Report): AuthWords | null => {
  const words = wordsIn(tree);
  const first = words[0]?.text.toLowerCase() ?? '';
  const cloud = CLOUDS.get(first) ?? (first.includes('=') ? implied : null);
  if (cloud === null) {
    report(tree.place, `a login begins with its cloud${suggestion(first, Object.keys(FORMS))}`);
    return null;
  }
  const settings = words.slice(CLOUDS.has(first) ? 1 : 0);
  const values = new Map<string, string>();
  for (const { text, place } of settings) {
    const [, written = '', value = ''] = /^([\w-]+)=(.*)$/.exec(text) ?? [];
    const plain = written.toLowerCase().replaceAll('_', '-');
    const name = OTHER_NAMES.get(plain) ?? plain;
    const wrong = values.has(name) ? `\`${name}\` is given twice` : problemOf(cloud, name, unquoted(value));
    if (wrong === null) values.set(name, unquoted(value));
    else report(place, wrong);
  }
  return values.size === settings.length ? { cloud, values } : null;
};
