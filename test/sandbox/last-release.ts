/** The only annotation that may remain after a rollout (docs/operate/workflow-runs.md). */
export const LAST_RELEASE_KEY = 'canary-rollout.github.io/last-release';
