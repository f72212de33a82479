import{a}from"./chunk.ZSEIOM7S.js";import"./chunk.O6CTGQ4G.js";export{a as default};
