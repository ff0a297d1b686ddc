package server

var Languages = languages
