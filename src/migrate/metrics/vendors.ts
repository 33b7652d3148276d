import { selectsByVersion } from '../../config/metrics/syntax.ts';
import { isDnsSubdomain } from '../../config/text/names.ts';
import { listed } from '../../config/text/words.ts';
import { problem } from '../../util/units.ts';
import { entryIn, type Field } from '../read/field.ts';
import { byHand, changed, expression, type Inputs, remark } from '../row.ts';
import { CANARY_HASH, CANNOT_TELL, type Names, READS_STABLE, STABLE_HASH } from './arms.ts';
import {
  type AnalysisInput,
  accepted,
  dryKeys,
  type Limited,
  reachable,
  type Translated,
  WIDER,
} from './prometheus.ts';

/** A controller's query to a metrics provider. */
export interface Asking {
  /** The controller's name for the provider. */
  readonly type: string;
  readonly field: Field;
  readonly address: string;
  readonly hasLogin: boolean;
}

interface Vendor {
  readonly inputs: (asking: Asking) => Inputs;
  /** Without what says the time, which a release adds itself. */
  readonly query: (written: string) => string;
  readonly note?: string;
}

const secret = (name: string): string => expression(`secrets.${name}`);
const urlOf = ({ address }: Asking): string => reachable(address) ?? secret('STORE_URL');

/** Providers whose query language is the same here. */
const VENDORS: Readonly<Record<string, Vendor>> = {
  datadog: {
    inputs: ({ address }) => ({
      'store-settings': `site: ${/^https:\/\/ap[pi]\.([\w.-]+)/.exec(address)?.[1] ?? 'datadoghq.com'}`,
      'store-headers': `DD-API-KEY: ${secret('DD_API_KEY')}\nDD-APPLICATION-KEY: ${secret('DD_APPLICATION_KEY')}`,
    }),
    query: (written) =>
      written
        .replace(/([{(,]) | (?=[})])/g, '$1')
        .replace(new RegExp(`[\\w.-]+:[\\w*-]*${CANARY_HASH}[*-]*`, 'g'), 'kube_deployment:{{deployment}}'),
    note: ' Check the `site`.',
  },
  newrelic: {
    inputs: () => ({
      'store-settings': `account: ${secret('NEW_RELIC_ACCOUNT')}`,
      'store-headers': `Api-Key: ${secret('NEW_RELIC_USER_KEY')}`,
    }),
    query: (written) => written.replace(/ since \d+ \w+ ago/i, ''),
    note: ' EU accounts need `region: eu`.',
  },
  dynatrace: {
    inputs: (asking) => ({
      'store-url': urlOf(asking),
      'store-headers': `Authorization: Api-Token ${secret('DYNATRACE_TOKEN')}`,
    }),
    query: (written) => written,
  },
  graphite: {
    inputs: (asking) =>
      asking.hasLogin
        ? { 'store-url': secret('STORE_URL'), 'store-headers': secret('STORE_HEADERS') }
        : { 'store-url': urlOf(asking) },
    query: (written) =>
      written
        .replaceAll(' ', '')
        .replace(/^target=|&(?:from|until)=[^&]*/g, '')
        .replace(/^summarize\((.*),[^,]+,['"]avg['"]\)$/, '$1'),
  },
};

const rewrite = (store: string, form: string): string =>
  `\`store: ${store}\` takes ${form}. Rewrite the query in that form`;

const INSTEAD: Readonly<Record<string, string>> = {
  cloudwatch: rewrite('cloudwatch', 'a statistic, a metric and its dimensions on one line'),
  stackdriver: rewrite('google', 'a filter, not MQL'),
  influxdb: rewrite('influxdb', 'InfluxQL, not Flux'),
  splunk: rewrite('splunk-observability', 'one expression, without `publish`'),
  kayenta: 'the action compares canary and stable without Kayenta. Add the counters that it compared to `metrics`',
  job: 'a Job may contain secrets and is not printed. Save it as a Job manifest, use `{{service}}` for the canary Service, and add `- job: FILE` to `checks`',
};

/** Why this provider's queries cannot be converted; null if they can. */
export const whyNotOf = (type: string): string | null =>
  entryIn(VENDORS, type.toLowerCase()) === undefined
    ? (entryIn(INSTEAD, type.toLowerCase()) ??
      `the provider \`${type}\` is not supported. Keep the controller if you need it`)
    : null;

/** `kube_deployment:checkout`, `deploymentName = 'checkout'`, `eq("k8s.workload.name","checkout")`; Graphite has only positions. */
const forArms = (query: string, store: string, { deployment, services, byPods }: Names): string => {
  const put = (text: string, key: string, name: string, instead: string): string => {
    const before = store === 'graphite' ? String.raw`\.` : `(?:${key})(?:[._]?name)?["'\`]? ?[:=,] ?["']?`;
    return isDnsSubdomain(name)
      ? text.replace(new RegExp(`(${before})${name}(?![\\w*-])`, 'gi'), `$1${instead}`)
      : text;
  };
  return (byPods ? [] : services).reduce(
    (text, name) => put(text, '(?:kube|destination)_service', name, '{{service}}'),
    put(query, 'workload|deployment', deployment, '{{deployment}}'),
  );
};

export const vendorMetric = (limited: Limited, asking: Asking, analysisInput: AnalysisInput): Translated => {
  const store = asking.type.toLowerCase();
  const vendor = entryIn(VENDORS, store);
  if (vendor === undefined) return problem(whyNotOf(store) ?? '');
  const query = forArms(vendor.query(limited.query.replace(/\s+/g, ' ')), store, analysisInput.names);
  const services = new Set(
    limited.query
      .match(/(?<=_service\w*\W{1,5})[\w-]+/g)
      ?.filter((name) => analysisInput.names.services.includes(name)),
  );
  if (query.includes(STABLE_HASH) || query.includes('-primary') || services.size > 1) return problem(READS_STABLE);
  if (!selectsByVersion(query) || query.includes(CANARY_HASH))
    return problem(`${CANNOT_TELL}. Rewrite it for \`store: ${store}\`, and select by \`{{deployment}}\``);
  const { every: _, ...pace } = limited.pace;
  const metrics = [{ name: limited.name, query, ...limited.limits, ...pace, ...dryKeys(limited) }];
  const inputs = { store, ...vendor.inputs(asking) };
  const secrets =
    Object.values(inputs)
      .join()
      .match(/(?<=secrets\.)\w+/g) ?? [];
  const text = `Converted to a \`query\` for \`store: ${store}\`, measured over one-minute buckets. Check any threshold on a sum. Use \`requests\` and \`failures\` to compare with stable instead.`;
  const { isShared, canaryService } = analysisInput.names;
  const isOfCanary = [CANARY_HASH, canaryService || CANARY_HASH].some((name) => limited.query.includes(name));
  const wasWider = !isOfCanary && (isShared === true || !query.includes('{{deployment}}'));
  return accepted(
    [
      { ...changed(limited.field, text, { metrics }), inputs },
      ...(wasWider ? [changed(limited.field, WIDER)] : []),
      ...(secrets.length === 0
        ? []
        : [remark(byHand(asking.field, `Create the secrets ${listed(secrets)}.${vendor.note ?? ''}`))]),
    ],
    analysisInput,
  );
};
