apiVersion: v2
name: meridian
description: Nodes of one region of a Meridian platform
type: application
version: 0.7.0
appVersion: "0.7.0"
