// Commit bbafa646 computed a Helm release's digest from the chart's content as Helm prints it. Its open rollouts and
// release records have that digest. A hash cannot be upgraded, so it is computed again.
import { createHash } from 'node:crypto';
import { asArray, asRecord, toCanonicalJson, type UnknownRecord } from '../../util/shape.ts';

interface ChartRelease {
  readonly args: readonly string[];
  /** The `chart` and `config` of Helm's JSON output. */
  readonly chart: UnknownRecord;
  readonly config: UnknownRecord;
  readonly images: readonly unknown[];
  /** The migrations that come from files. */
  readonly migrations: readonly unknown[];
}

/** Lists the other digests under which the same release of a chart may be stored. */
export const listChartDigestAliases = ({
  args,
  chart,
  config,
  images,
  migrations,
}: ChartRelease): readonly string[] => {
  const { metadata, values, templates, files } = chart;
  const contents = [...asArray(templates), ...asArray(files)].map(asRecord).map(({ name, data }) => [name, data]);
  const content = toCanonicalJson([args, { metadata, values, contents, config }, images, migrations]);
  return [createHash('sha256').update(content).digest('hex').slice(0, 16)];
};
