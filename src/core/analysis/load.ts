// Compares the responses of both versions to the requests that `load` generates.
export {
  analyseLoadTestRound,
  describeLoadError,
  INITIAL_LOAD_STATE,
  measureLoadLatency,
  sumLoadCounts,
} from './questions/load.ts';
