// Says how long a weight must be held until the metrics can show it.
export { getDirectScrapeInterval } from './counting/direct-scrape.ts';
export {
  computeFirstQueryDelay,
  computeMinStepDuration,
  findScrapeRequirement,
  getMinRateWindowMs,
  type HoldStep,
  type ScrapeRequirement,
} from './thresholds/query-windows.ts';
