/** The causes of `analysed: false`, with their text. They appear in `result`, so none is ever renamed. */
export const NOT_ANALYSED_TEXTS = {
  'skip-analysis': '`skip-analysis` is set',
  'no-metrics': 'no metrics were found',
  'dry-run': 'the analysis is a dry run',
  'blind-metrics': 'no metric can stop the canary',
  'no-data': 'too little data',
  'first-release': 'there is no stable to compare with',
  'no-canary': 'no canary can be placed',
  'already-deployed': 'stable got this version without a canary',
  'already-failed': 'stable got this version although its canary failed',
  'pods-unchanged': "stable's pods do not change",
  'no-rollout': 'no rollout ran',
} as const;

export type NotAnalysedCause = keyof typeof NOT_ANALYSED_TEXTS;
