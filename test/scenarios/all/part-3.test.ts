import { registerScenarioPart } from '../run-scenarios.ts';

registerScenarioPart(3);
