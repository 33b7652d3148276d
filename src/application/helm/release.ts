// Parses the JSON that Helm prints for a revision or a dry run.
import { type Fields, fieldsOf, listOf, textOf } from '../../util/shape.ts';
import { parseOutput } from './program.ts';

export interface HelmRelease {
  readonly manifest: string;
  readonly hooks: readonly Fields[];
  /** The user-supplied values that Helm stores with the revision. */
  readonly config: Fields;
  /** The parts of the chart that Helm prints. They identify rollouts that version bbafa646 of the action started. */
  readonly sources: Fields;
  readonly isServerSide: boolean;
}

export const parseRelease = (stdout: string): HelmRelease => {
  const { manifest, hooks, chart, config, apply_method } = fieldsOf(parseOutput(stdout));
  const { metadata, values, templates, files } = fieldsOf(chart);
  // Only names and contents are kept, because Helm 4 adds each file's modification time, which differs between
  // checkouts.
  const contents = [...listOf(templates), ...listOf(files)].map(fieldsOf).map(({ name, data }) => [name, data]);
  return {
    manifest: textOf(manifest) ?? '',
    hooks: listOf(hooks).map(fieldsOf),
    config: fieldsOf(config),
    sources: { metadata, values, contents, config },
    isServerSide: apply_method === 'ssa',
  };
};
