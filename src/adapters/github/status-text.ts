import { truncateWithEllipsis } from '../../report/escape.ts';

/**
 * Converts a headline to a commit status description. The leading emoji is removed, because a status has its own icon.
 * GitHub rejects the whole status if it contains a character above U+FFFF, as most emoji are:
 * https://github.com/ouzi-dev/commit-status-updater/issues/527, https://github.com/wip/app/pull/138
 */
export const toDescription = (line: string): string =>
  truncateWithEllipsis(
    line.replace(/^\p{Extended_Pictographic}\ufe0f? /u, '').replace(/[\u{10000}-\u{10ffff}]/gu, '\ufffd'),
    140,
  );

// The outcomes of past rollouts are parsed from the descriptions of their commit statuses. The patterns below match the
// wording of report/headline.ts.

/**
 * Reads from the description of a `failure` commit status whether the release was rejected, aborted or rolled back.
 * `text` must not include the Deployment prefix.
 */
export const parseFailedStatus = (text: string): 'rejected' | 'aborted' | 'rolled-back' => {
  if (/^(?:nothing was touched|refused):/.test(text)) return 'rejected';
  return /^\S+(?: \+\d+)? aborted /.test(text) ? 'aborted' : 'rolled-back';
};

/** True if the status describes a rollback that is still running, or a run that released nothing. */
export const isRollingBackOrNoOpDescription = (text: string): boolean => /^(?:rolling|nothing to do)\b/.test(text);

/**
 * Removes a prefix such as `checkout in eu-west: `, for a table row that already shows the Deployment and the cluster.
 */
export const withoutDeploymentPrefix = (line: string): string =>
  toDescription(line).replace(/^[\w.-]+(?: in \S+)?: /, '');
