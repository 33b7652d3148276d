import { atInput } from '../../findings/position.ts';
import { isBelow, type WebSpec } from '../../rollout/model/endpoint.ts';
import type { AskedMetric } from '../../rollout/model/spec.ts';
import type { Reading } from '../text/fields.ts';
import { quote } from '../text/words.ts';

/** Each `url` below `web` as a path: so a job that resumes the rollout knows that it needs `web` too. */
export const belowWeb = (
  reading: Reading,
  metrics: readonly AskedMetric[],
  web: WebSpec | undefined,
): readonly AskedMetric[] => {
  const all = metrics.map((metric): AskedMetric => {
    const { endpoint } = metric;
    return endpoint?.kind === 'web' && web !== undefined && endpoint.url.startsWith(`${web.url}/`)
      ? { ...metric, endpoint: { ...endpoint, url: endpoint.url.slice(web.url.length) } }
      : metric;
  });
  const below = all.find(
    ({ endpoint }) => endpoint?.kind === 'web' && (endpoint.url.startsWith('/') || (web && isBelow(endpoint.url, web))),
  );
  if (below !== undefined && reading.given('web') === null)
    reading.report(
      atInput('web'),
      `\`web\` is missing: the \`url\` of metric ${quote(below.name)} is a path; add \`web: https://HOST\`, or write the whole address`,
    );
  if (below === undefined && web !== undefined)
    reading.warn('web-unused', '`web` is not used: no metric has a `url` below it');
  return all;
};
