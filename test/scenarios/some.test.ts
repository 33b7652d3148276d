import { registerScenarioSample } from './run-scenarios.ts';

registerScenarioSample();
