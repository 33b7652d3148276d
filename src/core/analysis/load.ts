// Compares the responses of both versions to the requests that `load` generates.
export {
  analyseLoadTestRound,
  describeLoadResponseError,
  INITIAL_LOAD_STATE,
  sumLoadCounts,
} from './comparison/load.ts';
