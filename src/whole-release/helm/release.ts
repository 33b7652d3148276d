// Parses the JSON that Helm prints for a revision or a dry run.
import { asArray, asRecord, asString, type UnknownRecord } from '../../util/shape.ts';
import { parseHelmJsonOutput } from './program.ts';

export interface HelmRelease {
  readonly manifest: string;
  readonly hooks: readonly UnknownRecord[];
  /** The user-supplied values that Helm stores with the revision. */
  readonly config: UnknownRecord;
  /** The parts of the chart that Helm prints. They identify rollouts that version bbafa646 of the action started. */
  readonly sources: UnknownRecord;
  readonly isServerSide: boolean;
}

export const parseHelmRelease = (stdout: string): HelmRelease => {
  const { manifest, hooks, chart, config, apply_method } = asRecord(parseHelmJsonOutput(stdout));
  const { metadata, values, templates, files } = asRecord(chart);
  // Only names and contents are kept, because Helm 4 adds each file's modification time, which differs between
  // checkouts.
  const contents = [...asArray(templates), ...asArray(files)].map(asRecord).map(({ name, data }) => [name, data]);
  return {
    manifest: asString(manifest) ?? '',
    hooks: asArray(hooks).map(asRecord),
    config: asRecord(config),
    sources: { metadata, values, contents, config },
    isServerSide: apply_method === 'ssa',
  };
};
