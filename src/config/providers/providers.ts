import type { RuleId } from '../../base/findings/catalog/index.ts';
import type { ProvidersSpec } from '../../base/model/providers-spec.ts';
import type { Result } from '../../base/util/units.ts';
import { readWebMetricsInputs } from '../endpoints/web.ts';
import { getInputDefinition, type InputName } from '../inputs/inputs.ts';
import { type ConfigReader, getScalarInput, getValidInput, locateInput, readTextInput } from '../reader/fields.ts';
import { readPrometheusSpec } from './prometheus.ts';
import { listProviderUrlWarnings } from './prometheus-address.ts';
import { listHeaderWarnings } from './prometheus-headers.ts';
import { listScrapeWarnings, parseRouterScrapeInput, parseScrapeInput } from './scrape.ts';

/** Reads the inputs that define where metrics come from, and reports every error. */
export const readMetricSources = (reader: ConfigReader): ProvidersSpec => ({
  prometheus: readPrometheusSpec(reader),
  ...readScrapeSettings(reader),
  routerScrape: readScrapeEndpointInput(reader, 'scrape-router', parseRouterScrapeInput),
  ...readWebMetricsInputs(reader),
});

/**
 * Reads the metric sources for a command that acts on an existing rollout. If the Prometheus headers or CA are invalid,
 * Prometheus is treated as not configured. Keeping it would only make its queries fail much later.
 */
export const readValidMetricSources = (reader: ConfigReader): ProvidersSpec => {
  let isValid = (['prometheus', 'prometheus-ca'] as const).every(
    (name) => reader.getInput(name) === null || getValidInput(reader, name) !== null,
  );
  const prometheus = readPrometheusSpec({
    ...reader,
    report: (place, message, rule) => {
      isValid = false;
      reader.report(place, message, rule);
    },
  });
  return {
    prometheus: isValid ? prometheus : null,
    ...readScrapeSettings(reader),
    routerScrape: readScrapeEndpointInput(reader, 'scrape-router', parseRouterScrapeInput),
    ...readWebMetricsInputs(reader),
  };
};

const readScrapeSettings = (reader: ConfigReader): Pick<ProvidersSpec, 'podScrape' | 'isPodScrapeOff'> => {
  const podScrape = readScrapeEndpointInput(reader, 'scrape', parseScrapeInput);
  return podScrape === null && reader.getInput('scrape') !== null ? { podScrape, isPodScrapeOff: true } : { podScrape };
};

const readScrapeEndpointInput = <Source>(
  reader: ConfigReader,
  name: InputName,
  parse: (text: string) => Result<Source | null, string>,
): Source | null => {
  const text = getScalarInput(reader, name)?.text.trim() ?? getInputDefinition(name).defaultValue;
  if (text === null) return null;
  const source = parse(text);
  if (source.ok) return source.value;
  reader.report(locateInput(reader, name), source.problem);
  return null;
};

const WARNING_FINDERS: readonly (readonly [InputName, RuleId, (text: string) => readonly string[]])[] = [
  ['prometheus', 'address-normalised', listProviderUrlWarnings],
  ['store-url', 'address-normalised', listProviderUrlWarnings],
  ['scrape', 'scrape-address-normalised', listScrapeWarnings],
  ['prometheus-headers', 'headers-suspect', listHeaderWarnings],
  ['store-headers', 'headers-suspect', listHeaderWarnings],
  ['web-headers', 'headers-suspect', listHeaderWarnings],
  ['load-headers', 'headers-suspect', listHeaderWarnings],
  ['events-headers', 'headers-suspect', listHeaderWarnings],
];

/**
 * Warns about URLs and headers that are not used exactly as written, or that look like a mistake. The warnings never
 * quote their values.
 */
export const warnOfSuspectUrlsAndHeaders = (reader: ConfigReader): void => {
  for (const [name, rule, listWarnings] of WARNING_FINDERS) {
    const tree = reader.getInput(name)?.tree;
    if (tree?.kind === 'scalar' && readTextInput(reader, name) !== null)
      for (const warning of listWarnings(tree.text)) reader.warn(rule, `\`${name}\`: ${warning}`);
  }
};
