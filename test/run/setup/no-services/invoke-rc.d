#!/bin/sh
# Starts, stops and restarts nothing.
