/** The only annotation that may remain after a rollout (docs/operate/workflow-runs.md). */
export const LAST_RELEASE_KEY = 'canary-rollout.github.io/last-release';

/** The release history remains too (docs/operate/history.md). */
export const isReleaseHistory = ({ metadata }: { readonly metadata: { readonly name: string } }): boolean =>
  metadata.name.startsWith('canary-history-');
