import type { ProvidersSpec } from '../../base/model/providers-spec.ts';
import type { Result } from '../../base/util/units.ts';
import { readWebMetricsInputs } from '../endpoints/web.ts';
import { getInputDefinition, INPUT_NAMES, type InputName } from '../inputs/inputs.ts';
import { type ConfigReader, getScalarInput, getValidInput, locateInput } from '../reader/fields.ts';
import { readPrometheusSpec } from './prometheus.ts';
import { listHeaderWarnings } from './prometheus-headers.ts';
import { parseRouterScrapeInput, parseScrapeInput } from './scrape.ts';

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

/** Warns about header values that look like a mistake. The warnings never quote them. */
export const warnOfSuspectHeaders = (reader: ConfigReader): void => {
  for (const name of INPUT_NAMES.filter((input) => getInputDefinition(input).type === 'headers'))
    for (const warning of listHeaderWarnings(getScalarInput(reader, name)?.text ?? ''))
      reader.warn('headers-suspect', `\`${name}\`: ${warning}`);
};
