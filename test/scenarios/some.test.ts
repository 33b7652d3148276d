import { registerScenarioSample } from './play.ts';

registerScenarioSample();
