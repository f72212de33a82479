import{a}from"./chunk.RL42VVSX.js";import"./chunk.O6CTGQ4G.js";export{a as default};
