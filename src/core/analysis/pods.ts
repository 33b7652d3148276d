// Compares the restarts, failing probes and OOM kills of both versions.
export { describeOomKill, findCanaryOnlyOomKill, recordOomKills } from './pods/oom-kills.ts';
export {
  describePodFailures,
  findPodFailure,
  INITIAL_PODS_STATE,
  updatePodHealthEvidence,
} from './pods/pods.ts';
