// Parses the JSON that Helm prints for a revision or a dry run.
import { asArray, asRecord, asString, type UnknownRecord } from '../../../base/util/shape.ts';
import { parseHelmJsonOutput } from './program.ts';

export interface HelmRelease {
  readonly manifest: string;
  readonly hooks: readonly UnknownRecord[];
  /** The user-supplied values that Helm stores with the revision. */
  readonly config: UnknownRecord;
  /** The chart's metadata, values and files, as Helm prints them. */
  readonly chartContent: UnknownRecord;
  readonly isServerSide: boolean;
}

export const parseHelmRelease = (stdout: string): HelmRelease => {
  const { manifest, hooks, chart, config, apply_method } = asRecord(parseHelmJsonOutput(stdout));
  return {
    manifest: asString(manifest) ?? '',
    hooks: asArray(hooks).map(asRecord),
    config: asRecord(config),
    chartContent: asRecord(chart),
    isServerSide: apply_method === 'ssa',
  };
};
