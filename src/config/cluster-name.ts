import { CLUSTER_NAME_RULE, isClusterName } from '../rollout/model/cluster-name.ts';
import { type Reading, scalarOf } from './text/fields.ts';
import { quote } from './text/words.ts';

/** null: none was given, or it was reported. */
export const readClusterName = (reading: Reading): string | null => {
  const tree = scalarOf(reading, 'cluster-name');
  const name = tree?.text.trim() ?? '';
  if (tree === null || name === '') return null;
  if (isClusterName(name)) return name;
  reading.report(tree.place, `${quote(name)} cannot be the name of a cluster in reports: ${CLUSTER_NAME_RULE}`);
  return null;
};
