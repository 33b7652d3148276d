import { CLUSTER_NAME_RULE, isClusterName } from '../base/model/cluster-name.ts';
import type { NotifierSettings } from '../base/model/notification.ts';
import { type FleetSettings, readEnvironmentAndMultiClusterInputs } from './fleet/settings.ts';
import { readNotifierSettings } from './notifier-settings.ts';
import { warnOfSuspectHeaders } from './providers/providers.ts';
import { type ConfigReader, getScalarInput, readChoiceInput, readTextInput } from './reader/fields.ts';
import { withDefaultRule } from './text/reporter.ts';
import { quoteUserValue } from './text/words.ts';

/** The inputs for cluster access, reporting and notifications. They do not affect how the rollout itself runs. */
export interface Settings extends FleetSettings {
  /**
   * The kubeconfig's path, or its content as text or in base64. If it is null, the kubeconfig is located in the
   * same way as by kubectl.
   */
  readonly kubeconfig: string | null;
  readonly kubeContext: string | null;
  /**
   * The token for the GitHub API. If it is null, the pull request comment and the commit status are skipped with one
   * warning.
   */
  readonly githubToken: string | null;
  /** The notification settings. Unset if no notification target is configured. */
  readonly notifiers?: NotifierSettings;
  readonly commentMode: AutoSwitch;
  readonly commitStatus: AutoSwitch;
  /** The cluster's display name in reports. Unset if the user did not set `cluster-name`. */
  readonly clusterName?: string;
}

export type AutoSwitch = 'auto' | 'true' | 'false';

export const readRunSettings = (reader: ConfigReader): Settings => {
  warnOfSuspectHeaders(reader);
  const clusterName = readClusterName(reader);
  return {
    kubeconfig: readTextInput(reader, 'kubeconfig'),
    kubeContext: readTextInput(reader, 'context'),
    githubToken: readTextInput(reader, 'github-token'),
    ...readNotifierSettings(withDefaultRule('invalid-notifier', reader)),
    commentMode: readChoiceInput(reader, 'comment'),
    commitStatus: readChoiceInput(reader, 'commit-status'),
    ...(clusterName === null ? {} : { clusterName }),
    ...readEnvironmentAndMultiClusterInputs(reader, clusterName),
  };
};

/** Returns null if `cluster-name` is unset or invalid. An invalid name is reported. */
const readClusterName = (reader: ConfigReader): string | null => {
  const tree = getScalarInput(reader, 'cluster-name');
  const name = tree?.text.trim() ?? '';
  if (tree === null || name === '') return null;
  if (isClusterName(name)) return name;
  reader.report(tree.place, `Invalid cluster name ${quoteUserValue(name)}. Use ${CLUSTER_NAME_RULE}`);
  return null;
};
