import { CLUSTER_NAME_RULE, isClusterName } from '../rollout/model/cluster-name.ts';
import type { ReceiverSettings } from '../rollout/model/notification.ts';
import { type FleetSettings, readFleet } from './fleet/settings.ts';
import { warnOfSources } from './providers/providers.ts';
import { readReceivers } from './receivers.ts';
import { choiceOf, type Reading, scalarOf, textOf } from './text/fields.ts';
import { under } from './text/tree.ts';
import { quote } from './text/words.ts';

/** Inputs that only the surroundings need: they say nothing about the rollout itself. */
export interface Settings extends FleetSettings {
  /** A path or the content, in whatever form it was pasted. null: it is looked for as kubectl does. */
  readonly kubeconfig: string | null;
  readonly context: string | null;
  /** null: comment and status are skipped with one warning. */
  readonly githubToken: string | null;
  /** Absent: no input names one. */
  readonly receivers?: ReceiverSettings;
  readonly comment: Switch;
  readonly commitStatus: Switch;
  /** What reports call the cluster; absent: nothing. */
  readonly clusterName?: string;
}

export type Switch = 'auto' | 'true' | 'false';

const SWITCH = ['auto', 'true', 'false'] as const;

export const readSettings = (reading: Reading): Settings => {
  warnOfSources(reading);
  const clusterName = readClusterName(reading);
  return {
    kubeconfig: textOf(reading, 'kubeconfig'),
    context: textOf(reading, 'context'),
    githubToken: textOf(reading, 'github-token'),
    ...readReceivers(under('invalid-notifier', reading)),
    comment: choiceOf(reading, 'comment', SWITCH, 'auto'),
    commitStatus: choiceOf(reading, 'commit-status', SWITCH, 'auto'),
    ...(clusterName === null ? {} : { clusterName }),
    ...readFleet(reading, clusterName),
  };
};

/** null: none was given, or it was reported. */
const readClusterName = (reading: Reading): string | null => {
  const tree = scalarOf(reading, 'cluster-name');
  const name = tree?.text.trim() ?? '';
  if (tree === null || name === '') return null;
  if (isClusterName(name)) return name;
  reading.report(tree.place, `${quote(name)} cannot be the name of a cluster in reports: ${CLUSTER_NAME_RULE}`);
  return null;
};
