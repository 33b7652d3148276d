import { playSome } from './play.ts';

playSome();
