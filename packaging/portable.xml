<?xml version="1.0" encoding="UTF-8"?>
<!-- The archive for every system that has a Java. -->
<assembly xmlns="http://maven.apache.org/ASSEMBLY/2.2.0"
          xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
          xsi:schemaLocation="http://maven.apache.org/ASSEMBLY/2.2.0 https://maven.apache.org/xsd/assembly-2.2.0.xsd">
  <id>portable</id>
  <formats>
    <format>zip</format>
  </formats>
  <fileSets>
    <fileSet>
      <directory>${maven.multiModuleProjectDirectory}/packaging/portable</directory>
      <outputDirectory>bin</outputDirectory>
      <includes>
        <include>meshd*</include>
      </includes>
      <fileMode>0755</fileMode>
    </fileSet>
    <fileSet>
      <directory>${maven.multiModuleProjectDirectory}/packaging/portable</directory>
      <outputDirectory>lib</outputDirectory>
      <includes>
        <include>java.options</include>
      </includes>
      <fileMode>0644</fileMode>
    </fileSet>
    <fileSet>
      <directory>${dist.folder}/lib</directory>
      <outputDirectory>lib</outputDirectory>
      <includes>
        <include>*.jar</include>
      </includes>
      <fileMode>0644</fileMode>
    </fileSet>
    <fileSet>
      <directory>${packages.folder}/share/doc/meshd</directory>
      <outputDirectory>doc</outputDirectory>
      <includes>
        <include>**</include>
      </includes>
      <fileMode>0644</fileMode>
    </fileSet>
  </fileSets>
</assembly>
