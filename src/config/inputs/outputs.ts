export interface OutputDefinition {
  readonly name: string;
  /** The output's one-sentence description, in Markdown. */
  readonly description: string;
}

/** Every output of the action, in documentation order. */
export const ACTION_OUTPUTS: readonly OutputDefinition[] = [
  {
    name: 'status',
    description:
      'The outcome: `promoted`, `passed`, `unchanged`, `planned`, `paused`, `accepted`, `rolled-back`, `aborted`, `halted` or `rejected`.',
  },
  { name: 'reason-code', description: 'The cause, as a stable code for scripts.' },
  { name: 'reason', description: 'The cause, as text.' },
  { name: 'analysed', description: '`true` if this run analysed a canary, and otherwise `false`.' },
  { name: 'final-weight', description: 'The percentage of traffic on the new version.' },
  { name: 'steps-completed', description: 'The number of completed steps.' },
  { name: 'failed-metric', description: 'The metric that triggered the rollback.' },
  { name: 'comment-url', description: 'The URL of the pull request comment.' },
  { name: 'report-path', description: 'The path of the Markdown report.' },
  { name: 'result', description: 'The full result as JSON.' },
];
