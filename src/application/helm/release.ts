// A revision or a dry run, as Helm prints it.
import { type Fields, fieldsOf, listOf, textOf } from '../../util/shape.ts';
import { parseOutput } from './program.ts';

export interface HelmRelease {
  readonly manifest: string;
  readonly hooks: readonly Fields[];
  /** The values that Helm stores with the revision. */
  readonly config: Fields;
  /** The parts of the chart that Helm prints. Rollouts of release bbafa646 are identified by them. */
  readonly sources: Fields;
  readonly isServerSide: boolean;
}

export const parseRelease = (stdout: string): HelmRelease => {
  const { manifest, hooks, chart, config, apply_method } = fieldsOf(parseOutput(stdout));
  const { metadata, values, templates, files } = fieldsOf(chart);
  // Helm 4 adds the modification time of each file, which differs between checkouts.
  const contents = [...listOf(templates), ...listOf(files)].map(fieldsOf).map(({ name, data }) => [name, data]);
  return {
    manifest: textOf(manifest) ?? '',
    hooks: listOf(hooks).map(fieldsOf),
    config: fieldsOf(config),
    sources: { metadata, values, contents, config },
    isServerSide: apply_method === 'ssa',
  };
};
