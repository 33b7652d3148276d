// Reads the pods' logs: the errors that both versions log, and the requests in an access log.
export { createAccessLogReader, describeProbedPod, type LoggedRequest } from './logs/access-log.ts';
export { computeSinceSeconds, countNewLogErrors, MAX_LINES_PER_READ } from './logs/count-errors.ts';
export { type LogLine, splitOffTimestamp } from './logs/error-events.ts';
export { countUnsharedLogErrors, groupCanaryLogErrors } from './logs/error-groups.ts';
export { isFailureStatus } from './logs/request-line.ts';
export { collapsePath, explainOpaqueRoutes, toOpaqueRouteName, toSiblingsRoute } from './logs/request-routes.ts';
export {
  addLogsReading,
  computeErrorsPerPodMinute,
  computeLogsVerdict,
  formatLogErrorRates,
  getStepLogCounts,
  INITIAL_LOGS_STATE,
  LOG_READ_INTERVAL_MS,
  type LogsContext,
  MAX_PODS_PER_READ,
} from './questions/success/logged-errors.ts';
