import { cut } from '../report/escape.ts';

/**
 * A first line as the description of a commit status, which has a sign of its own. GitHub refuses the whole status for one
 * character above U+FFFF, as most emoji are: https://github.com/ouzi-dev/commit-status-updater/issues/527,
 * https://github.com/wip/app/pull/138
 */
export const statusText = (line: string): string =>
  cut(line.replace(/^\p{Extended_Pictographic}\ufe0f? /u, '').replace(/[\u{10000}-\u{10ffff}]/gu, '\ufffd'), 140);

// Past rollouts are read back from commit statuses, which have no other field for the outcome. Statuses of f5f15e8 and
// 8f64e29 stay on their commits, so these patterns must match their wording as well as that of report/headline.ts.

/** The outcome behind the state `failure`, from a description without its subject. */
export const failureIn = (text: string): 'rejected' | 'aborted' | 'rolled-back' => {
  if (/^(?:nothing was touched|refused):/.test(text)) return 'rejected';
  return /^\S+(?: \+\d+)? aborted /.test(text) ? 'aborted' : 'rolled-back';
};

/** A rollback that is still running, or a run that released nothing. */
export const isInterim = (text: string): boolean => /^(?:rolling|going back|nothing to do)\b/.test(text);

/** Without `checkout in eu-west: `, for a row that has both beside it. */
export const withoutSubject = (line: string): string => statusText(line).replace(/^[\w.-]+(?: in \S+)?: /, '');
