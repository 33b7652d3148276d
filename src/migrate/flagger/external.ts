import { problem } from '../../util/units.ts';
import { type AnalysisInput, accepted, type Limited, type Translated } from '../metrics/prometheus.ts';
import { changed } from '../row.ts';

/** `NAMESPACE/NAME?labelSelector=…`: flagger 1.44.0, pkg/metrics/providers/externalmetrics.go */
const QUERY = /^(?:[^/?]*\/)?([^/?]+)(?:\?(.*))?$/;

export const externalMetric = ({ name, field, query, limits, pace }: Limited, judging: AnalysisInput): Translated => {
  const [, external, search] = QUERY.exec(query) ?? [];
  if (external === undefined) return problem('its query is not `NAMESPACE/NAME?labelSelector=…`');
  const { deployment, services } = judging.names;
  const labels = (new URLSearchParams(search).get('labelSelector') ?? '').replace(/(?<==)[\w.-]+/g, (value) => {
    if (value === deployment) return '{{deployment}}';
    return services.includes(value) ? '{{service}}' : value;
  });
  const metrics = [{ name, external, ...(labels === '' ? {} : { labels }), ...limits, ...pace }];
  const text =
    "`external`, asked of the cluster's API server, in the namespace of the release. Check that `labels` tell the versions apart.";
  return accepted([changed(field, text, { metrics })], judging);
};
