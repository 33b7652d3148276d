import { registerScenarioPart } from './play.ts';

registerScenarioPart(0);
