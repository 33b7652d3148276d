// Parses the JSON that Helm prints for a revision or a dry run.
import { asArray, asRecord, asString, type UnknownRecord } from '../../../base/util/shape.ts';
import { parseHelmJsonOutput } from './program.ts';

export interface HelmRelease {
  readonly manifest: string;
  readonly hooks: readonly UnknownRecord[];
  /** The user-supplied values that Helm stores with the revision. */
  readonly config: UnknownRecord;
  /**
   * The chart's metadata, values and files, as Helm prints them. An earlier version of the action (commit bbafa646)
   * computed a release's digest from them. They are kept to recognise a rollout that this earlier version started.
   */
  readonly chartContent: UnknownRecord;
  readonly isServerSide: boolean;
}

export const parseHelmRelease = (stdout: string): HelmRelease => {
  const { manifest, hooks, chart, config, apply_method } = asRecord(parseHelmJsonOutput(stdout));
  const { metadata, values, templates, files } = asRecord(chart);
  // Only the name and content of each chart file are kept. Helm 4 also prints the modification time, which would give
  // each checkout of the same chart a different digest.
  const contents = [...asArray(templates), ...asArray(files)].map(asRecord).map(({ name, data }) => [name, data]);
  return {
    manifest: asString(manifest) ?? '',
    hooks: asArray(hooks).map(asRecord),
    config: asRecord(config),
    chartContent: { metadata, values, contents, config },
    isServerSide: apply_method === 'ssa',
  };
};
